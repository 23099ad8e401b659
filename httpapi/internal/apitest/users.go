package apitest

import (
	"context"
	"encoding/base64"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// Basic returns the header line for "user:password".
func Basic(credentials string) string {
	return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(credentials))
}

// ChangeAuth applies commands to v2's users and roles, or fails the test.
func ChangeAuth(tb testing.TB, b httpapi.Backend, commands ...v2auth.Command) {
	tb.Helper()
	for _, c := range commands {
		if _, _, err := b.ChangeAuthIf(tb.Context(), &c, nil); err != nil {
			tb.Fatal(err)
		}
	}
}

// AddUser adds a user with the password "pw" and a role of the same name. Patterns
// are separated by spaces.
func AddUser(tb testing.TB, b httpapi.Backend, name, read, write string) {
	tb.Helper()
	hash, err := bcrypt.GenerateFromPassword([]byte("pw"), bcrypt.MinCost)
	if err != nil {
		tb.Fatal(err)
	}
	ChangeAuth(tb, b, v2auth.Command{Op: v2auth.OpCreateUser, Name: name, Hash: string(hash), GrantRoles: []string{name}})
	if name != v2auth.Root {
		ChangeAuth(tb, b, v2auth.Command{Op: v2auth.OpCreateRole, Name: name, Grant: v2auth.Permissions{Read: strings.Fields(read), Write: strings.Fields(write)}})
	}
}

// EnableAuth adds root and enables auth. Guests may read /pub/* and the key /dir.
func EnableAuth(tb testing.TB, b httpapi.Backend) {
	tb.Helper()
	AddUser(tb, b, v2auth.Root, "", "")
	ChangeAuth(tb, b, v2auth.Command{Op: v2auth.OpEnable, Grant: v2auth.Permissions{Read: []string{"/pub/*", "/dir"}}})
}

// TwoAPIs is a member that has users in both APIs. v2's have the password "pw", and v3's "v3". In each API, root and
// one more (admin2, admin3) have the role root, and app may use the keys below app. idle and v2's guests may use none.
type TwoAPIs struct {
	*cluster.Node
	T *testing.T
}

// ChangeV3 applies a command to v3's users and roles, or fails the test.
func (m TwoAPIs) ChangeV3(c v3auth.Command) {
	m.T.Helper()
	if _, err := m.ChangeFlatAuth(m.T.Context(), &c, nil); err != nil {
		m.T.Fatal(err)
	}
}

// GrantV3 lets v3's role app read and write a range.
func (m TwoAPIs) GrantV3(key, rangeEnd string) {
	m.T.Helper()
	m.ChangeV3(v3auth.Command{Op: v3auth.OpGrantPermission, Role: "app",
		Permission: v3auth.Permission{Key: []byte(key), RangeEnd: []byte(rangeEnd), Read: true, Write: true}})
}

// SetAuth enables or disables the auth of each API, and reports whether that has changed anything.
func (m TwoAPIs) SetAuth(v2, v3 bool) (changed bool) {
	m.T.Helper()
	poll.Until(m.T, "auth is switched", func() bool { // a change that fails is tried again
		ctx := m.T.Context()
		hasV2, hasV3, err := m.AuthTables(ctx)
		switch {
		case err != nil:
			return false
		case hasV2.Enabled != v2:
			_, _, _ = m.ChangeAuth(ctx, &v2auth.Command{Op: map[bool]v2auth.Op{true: v2auth.OpEnable, false: v2auth.OpDisable}[v2]})
		case hasV3.Enabled != v3:
			_, _ = m.ChangeFlatAuth(ctx, &v3auth.Command{Op: map[bool]v3auth.Op{true: v3auth.OpEnable, false: v3auth.OpDisable}[v3]}, nil)
		default:
			return true
		}
		changed = true
		return false
	})
	return changed
}

// SetUnified switches the setting, and reports whether that has changed anything.
func (m TwoAPIs) SetUnified(on bool) (changed bool) {
	m.T.Helper()
	poll.Until(m.T, "the setting is switched", func() bool {
		table, err := m.FlatAuth(m.T.Context())
		if err == nil && table.Unified != on {
			changed = true
			_, _ = m.ChangeFlatAuth(m.T.Context(), &v3auth.Command{Op: map[bool]v3auth.Op{true: v3auth.OpUnify, false: v3auth.OpSeparate}[on]}, nil)
		}
		return err == nil && table.Unified == on
	})
	return changed
}

// PutLeasedKey makes sure of the lease 1 and its key app/e/1.
func (m TwoAPIs) PutLeasedKey(ctx context.Context) {
	poll.Until(m.T, "the key is put", func() bool {
		space, err := m.Flat()
		if err == nil {
			_, _ = space.LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: 1, TTL: 3600}) // it may exist
			_, err = space.Put(ctx, &pb.PutRequest{Key: []byte("app/e/1"), Lease: 1})
		}
		return err == nil
	})
}

// StartTwoAPIs starts a member with these users, and auth disabled. It is not unified.
func StartTwoAPIs(t *testing.T) TwoAPIs {
	t.Helper()
	m := TwoAPIs{V3Node(t), t}
	hash, err := bcrypt.GenerateFromPassword([]byte("v3"), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	m.SetUnified(false)
	AddUser(t, m, v2auth.Root, "", "")
	AddUser(t, m, "app", "/app* /services/app/* app/*", "/app* app/*")
	AddUser(t, m, "idle", "", "")
	ChangeAuth(t, m, v2auth.Command{Op: v2auth.OpCreateUser, Name: "admin2", Hash: string(hash), GrantRoles: []string{v2auth.Root}})
	m.ChangeV3(v3auth.Command{Op: v3auth.OpAddRole, Role: "app"})
	m.GrantV3("app/", "app0")
	for user, role := range map[string]string{v3auth.Root: v3auth.Root, "admin3": v3auth.Root, "app": "app", "idle": ""} {
		m.ChangeV3(v3auth.Command{Op: v3auth.OpAddUser, User: user, Hash: string(hash)})
		if role != "" {
			m.ChangeV3(v3auth.Command{Op: v3auth.OpGrantRole, User: user, Role: role})
		}
	}
	return m
}

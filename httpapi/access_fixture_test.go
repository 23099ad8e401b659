package httpapi_test

import (
	"context"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/internal/flatauth"
	"github.com/witan-kv/witan/internal/poll"
)

// twoAPIs is a member that has users in both APIs. v2's have the password "pw", and v3's "v3". In each API, root and
// one more (admin2, admin3) have the role root, and app may use the keys below app. v3's idle and v2's guests may use none.
type twoAPIs struct {
	*cluster.Node
	t *testing.T
}

func startTwoAPIs(t *testing.T) twoAPIs {
	t.Helper()
	m := twoAPIs{flatNode(t), t}
	hash, err := bcrypt.GenerateFromPassword([]byte("v3"), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	addUser(t, m, auth.Root, "", "")
	addUser(t, m, "app", "/app* /services/app/*", "/app*")
	changeAuth(t, m, auth.Command{Op: auth.OpCreateUser, Name: "admin2", Hash: string(hash), GrantRoles: []string{auth.Root}})
	m.changeV3(flatauth.Command{Op: flatauth.OpAddRole, Role: "app"})
	m.changeV3(flatauth.Command{Op: flatauth.OpGrantPermission, Role: "app",
		Permission: flatauth.Permission{Key: []byte("app/"), RangeEnd: []byte("app0"), Read: true, Write: true}})
	for user, role := range map[string]string{flatauth.Root: flatauth.Root, "admin3": flatauth.Root, "app": "app", "idle": ""} {
		m.changeV3(flatauth.Command{Op: flatauth.OpAddUser, User: user, Hash: string(hash)})
		if role != "" {
			m.changeV3(flatauth.Command{Op: flatauth.OpGrantRole, User: user, Role: role})
		}
	}
	return m
}

func (m twoAPIs) changeV3(c flatauth.Command) {
	m.t.Helper()
	if _, err := m.ChangeFlatAuth(m.t.Context(), &c, nil); err != nil {
		m.t.Fatal(err)
	}
}

// setAuth enables or disables the auth of each API, and reports whether that has changed anything.
func (m twoAPIs) setAuth(v2, v3 bool) (changed bool) {
	m.t.Helper()
	poll.Until(m.t, "auth is switched", func() bool { // a change that fails is tried again
		ctx := m.t.Context()
		hasV2, hasV3, err := m.AuthTables(ctx)
		switch {
		case err != nil:
			return false
		case hasV2.Enabled != v2:
			_, _, _ = m.ChangeAuth(ctx, &auth.Command{Op: map[bool]auth.Op{true: auth.OpEnable, false: auth.OpDisable}[v2]})
		case hasV3.Enabled != v3:
			_, _ = m.ChangeFlatAuth(ctx, &flatauth.Command{Op: map[bool]flatauth.Op{true: flatauth.OpEnable, false: flatauth.OpDisable}[v3]}, nil)
		default:
			return true
		}
		changed = true
		return false
	})
	return changed
}

// putLeasedKey makes sure of the lease 1 and its key app/e/1.
func (m twoAPIs) putLeasedKey(ctx context.Context) {
	poll.Until(m.t, "the key is put", func() bool {
		space, err := m.Flat()
		if err == nil {
			_, _ = space.LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: 1, TTL: 3600}) // it may exist
			_, err = space.Put(ctx, &pb.PutRequest{Key: []byte("app/e/1"), Lease: 1})
		}
		return err == nil
	})
}

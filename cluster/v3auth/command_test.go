package v3auth

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// apply returns the table after some commands, each of which must leave the table before it unchanged.
func apply(t *testing.T, table *Table, commands ...Command) *Table {
	t.Helper()
	for _, c := range commands {
		before := table.Encode()
		next, err := table.Apply(&c)
		if err != nil || table.Encode() != before {
			t.Fatalf("%+v: %v; the old table was %s and is %s", c, err, before, table.Encode())
		}
		table = next
	}
	return table
}

func reading(key, rangeEnd string) Permission {
	return Permission{Key: []byte(key), RangeEnd: []byte(rangeEnd), Read: true}
}

func grant(p Permission) Command { return Command{Op: OpGrantPermission, Role: "app", Permission: p} }

// sample returns a table with auth enabled, in which alice may read from a to c.
func sample(t *testing.T) *Table {
	t.Helper()
	return apply(t, new(Table),
		Command{Op: OpAddUser, User: Root, Hash: "r"}, Command{Op: OpGrantRole, User: Root, Role: Root},
		Command{Op: OpAddUser, User: "alice", Hash: "a"}, Command{Op: OpAddRole, Role: "app"},
		Command{Op: OpGrantRole, User: "alice", Role: "app"}, grant(reading("a", "c")),
		Command{Op: OpEnable, TokenKey: []byte("key")})
}

func TestRejections(t *testing.T) {
	invalid := func(text string) error { return status.Error(codes.InvalidArgument, "etcdserver: "+text) }
	on, long := sample(t), strings.Repeat("x", MaxNameBytes+1)
	off := apply(t, on, Command{Op: OpDisable})
	for _, c := range []struct {
		table *Table
		cmd   Command
		want  error
	}{
		{apply(t, off, Command{Op: OpDeleteUser, User: Root}), Command{Op: OpEnable}, rpctypes.ErrGRPCRootUserNotExist},
		{apply(t, off, Command{Op: OpRevokeRole, User: Root, Role: Root}), Command{Op: OpEnable}, rpctypes.ErrGRPCRootRoleNotExist},
		{on, Command{Op: OpAddUser}, rpctypes.ErrGRPCUserEmpty},
		{on, Command{Op: OpAddUser, User: "alice"}, rpctypes.ErrGRPCUserAlreadyExist},
		{on, Command{Op: OpAddUser, User: long}, invalid("user name is longer than 1024 bytes")},
		{on, Command{Op: OpAddUser, User: "\xff"}, invalid("user name is not valid UTF-8")},
		{on, Command{Op: OpDeleteUser, User: Root}, rpctypes.ErrGRPCInvalidAuthMgmt},
		{on, Command{Op: OpDeleteUser, User: "bob"}, rpctypes.ErrGRPCUserNotFound},
		{on, Command{Op: OpChangePassword, User: "bob"}, rpctypes.ErrGRPCUserNotFound},
		{on, Command{Op: OpChangePassword, User: "alice", Hash: long}, invalid("password hash is longer than 255 bytes")},
		{on, Command{Op: OpGrantRole, User: "bob", Role: "none"}, rpctypes.ErrGRPCUserNotFound},
		{on, Command{Op: OpGrantRole, User: "alice", Role: "none"}, rpctypes.ErrGRPCRoleNotFound},
		{on, Command{Op: OpRevokeRole, User: Root, Role: Root}, rpctypes.ErrGRPCInvalidAuthMgmt},
		{on, Command{Op: OpRevokeRole, User: "bob", Role: "app"}, rpctypes.ErrGRPCUserNotFound},
		{on, Command{Op: OpRevokeRole, User: Root, Role: "app"}, rpctypes.ErrGRPCRoleNotGranted},
		{on, Command{Op: OpAddRole}, rpctypes.ErrGRPCRoleEmpty},
		{on, Command{Op: OpAddRole, Role: "app"}, rpctypes.ErrGRPCRoleAlreadyExist},
		{on, Command{Op: OpAddRole, Role: long}, invalid("role name is longer than 1024 bytes")},
		{on, Command{Op: OpDeleteRole, Role: Root}, rpctypes.ErrGRPCInvalidAuthMgmt},
		{off, Command{Op: OpDeleteRole, Role: Root}, rpctypes.ErrGRPCRoleNotFound},
		{on, grant(reading("", "\x00")), rpctypes.ErrGRPCInvalidAuthMgmt},
		{on, grant(reading("b", "b")), rpctypes.ErrGRPCInvalidAuthMgmt},
		{on, grant(reading("b", "a")), rpctypes.ErrGRPCInvalidAuthMgmt},
		{on, grant(Permission{Key: []byte("a")}), rpctypes.ErrGRPCInvalidAuthMgmt},
		{on, Command{Op: OpGrantPermission, Role: Root, Permission: reading("a", "")}, rpctypes.ErrGRPCRoleNotFound},
		{on, Command{Op: OpRevokePermission, Role: "none"}, rpctypes.ErrGRPCRoleNotFound},
		{on, Command{Op: OpRevokePermission, Role: "app", Permission: reading("a", "b")}, rpctypes.ErrGRPCPermissionNotGranted},
		{on, Command{Op: "lock"}, invalid(`the operation "lock" on users and roles is unknown`)},
	} {
		before := c.table.Encode()
		if next, err := c.table.Apply(&c.cmd); next != nil || !errors.Is(err, c.want) || c.table.Encode() != before {
			t.Errorf("%s %.20q %.20q: got %v, want %v and no change", c.cmd.Op, c.cmd.User, c.cmd.Role, err, c.want)
		}
	}
}

func TestRepetitionsChangeNothing(t *testing.T) {
	on := sample(t)
	if apply(t, on, Command{Op: OpEnable, TokenKey: []byte("other")}, Command{Op: OpGrantRole, User: "alice", Role: "app"}) != on {
		t.Error("enabling or granting again has made a new table")
	}
	if off := apply(t, on, Command{Op: OpDisable}); off.Enabled || off.TokenKey != nil || apply(t, off, Command{Op: OpDisable}) != off {
		t.Errorf("disabling gives %s, with the key %q", off.Encode(), off.TokenKey)
	}
}

func TestChangesOfUsers(t *testing.T) {
	table := apply(t, sample(t), Command{Op: OpAddUser, User: "cert"}, Command{Op: OpChangePassword, User: "cert", Hash: "c"},
		Command{Op: OpAddRole, Role: "admin"}, Command{Op: OpGrantRole, User: "alice", Role: "admin"},
		Command{Op: OpChangePassword, User: "alice", Hash: "new"})
	if u := table.Users["cert"]; u.Hash != "" {
		t.Errorf("a user without a password has got one: %+v", u)
	}
	if u := table.Users["alice"]; u.Hash != "new" || u.Since != table.Version || !slices.Equal(u.Roles, []string{"admin", "app"}) {
		t.Errorf("at version %d alice is %+v", table.Version, u)
	}
	table = apply(t, table, Command{Op: OpDeleteRole, Role: "app"}, Command{Op: OpAddRole, Role: "app"})
	if roles := table.Users["alice"].Roles; !slices.Equal(roles, []string{"admin"}) {
		t.Errorf("after her role was deleted and added again, alice has %v", roles)
	}
}

func TestSecondGrantReplacesTheFirst(t *testing.T) {
	writing := Permission{Key: []byte("a"), RangeEnd: []byte("b"), Write: true}
	table := apply(t, sample(t), grant(reading("b", "")), grant(reading("a", "b")), grant(reading("0", "\x00")), grant(writing),
		Command{Op: OpRevokePermission, Role: "app", Permission: Permission{Key: []byte("b")}})
	want := []Permission{reading("0", "\x00"), reading("a", "c"), writing}
	same := func(p, q Permission) bool { return p.sameRange(q) && p.Read == q.Read && p.Write == q.Write }
	if got := table.Roles["app"].Permissions; !slices.EqualFunc(got, want, same) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestEncodingLeavesOutTheTokenKey(t *testing.T) {
	table := sample(t)
	decoded, err := Decode(table.Encode())
	if err != nil || decoded.Encode() != table.Encode() || !decoded.Grant("alice").Reads([]byte("b"), nil) || strings.Contains(table.Encode(), "tokenKey") {
		t.Errorf("%s: %v", table.Encode(), err)
	}
}

func TestDecodeValidates(t *testing.T) {
	for text, cause := range map[string]string{
		`{"version":1,"users":{"a":{"roles":["gone"]}},"roles":{"r":{"permissions":[{"key":"","read":true}]}}}`: "",

		`{"version":1,"deny":true}`:                        `unknown field "deny"`,
		`{"users":{"a":{}}}`:                               "version 0 is impossible",
		`{"version":18446744073709551615}`:                 "is impossible",
		`{"version":1,"since":2}`:                          "is impossible",
		`{"version":1,"users":{"a":{"since":2}}}`:          `user "a": it is newer`,
		`{"version":1,"users":{"":{}}}`:                    "user name is empty",
		`{"version":1,"users":{"a":{"roles":["z","a"]}}}`:  "not in order",
		`{"version":1,"roles":{"":{}}}`:                    "role name is empty",
		`{"version":1,"enabled":true,"users":{"root":{}}}`: "no user root with the role root",
	} {
		if _, err := Decode(text); (err == nil) != (cause == "") || err != nil && !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: got %v, want %q", text, err, cause)
		}
	}
	huge := &Table{Version: 1, Roles: map[string]Role{"r": {Permissions: []Permission{{Key: make([]byte, MaxTableBytes*3/4)}}}}}
	if err := huge.Validate(); err == nil || !strings.Contains(err.Error(), "the limit is 4194304") {
		t.Errorf("a huge table: %v", err)
	}
}

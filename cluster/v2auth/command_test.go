package v2auth

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func list(items ...string) []string { return append([]string{}, items...) }

// sample returns a table with the users root and alice, and the role app.
func sample(enabled bool) *Table {
	return &Table{
		Version: 7,
		Enabled: enabled,
		Users:   map[string]User{Root: {Hash: "r", Roles: list(Root)}, "alice": {Hash: "a", Roles: list("web", "app")}},
		Roles:   map[string]Permissions{"app": {Read: list("/b", "/a"), Write: list("/a")}},
	}
}

func TestApply(t *testing.T) {
	for name, c := range map[string]struct {
		enabled bool
		cmd     Command
		change  func(*Table)
	}{
		"enabling creates the guest role": {false, Command{Op: OpEnable, Grant: Everything()},
			func(t *Table) { t.Enabled, t.Roles[Guest] = true, Everything() }},
		"disabling keeps users and roles": {true, Command{Op: OpDisable},
			func(t *Table) { t.Enabled = false }},
		"a new user may have unknown roles": {true, Command{Op: OpCreateUser, Name: "bob", Hash: "b", GrantRoles: list("z", "y")},
			func(t *Table) { t.Users["bob"] = User{"b", list("z", "y")} }},
		"the longest name": {true, Command{Op: OpCreateUser, Name: strings.Repeat("n", MaxNameBytes), Hash: "b"},
			func(t *Table) { t.Users[strings.Repeat("n", MaxNameBytes)] = User{Hash: "b"} }},
		"put creates a user": {true, Command{Op: OpPutUser, Name: "bob", Hash: "b"},
			func(t *Table) { t.Users["bob"] = User{Hash: "b"} }},
		"put changes only the password": {true, Command{Op: OpPutUser, Name: "alice", Hash: "new"},
			func(t *Table) { t.Users["alice"] = User{"new", list("app", "web")} }},
		"roles change without the password": {true, Command{Op: OpUpdateUser, Name: "alice", GrantRoles: list("db"), RevokeRoles: list("web")},
			func(t *Table) { t.Users["alice"] = User{"a", list("app", "db")} }},
		"a user is deleted": {true, Command{Op: OpDeleteUser, Name: "alice"},
			func(t *Table) { delete(t.Users, "alice") }},
		"root is deleted while auth is off": {false, Command{Op: OpDeleteUser, Name: Root},
			func(t *Table) { delete(t.Users, Root) }},
		"a role is created": {true, Command{Op: OpCreateRole, Name: "web", Grant: Permissions{Read: list("/w")}},
			func(t *Table) { t.Roles["web"] = Permissions{Read: list("/w")} }},
		"reads and writes change apart": {true,
			Command{Op: OpUpdateRole, Name: "app", Grant: Permissions{Write: list("/b")}, Revoke: Permissions{Read: list("/a", "/never")}},
			func(t *Table) { t.Roles["app"] = Permissions{Read: list("/b"), Write: list("/a", "/b")} }},
		"the last write pattern is revoked": {true, Command{Op: OpUpdateRole, Name: "app", Revoke: Permissions{Write: list("/a")}},
			func(t *Table) { t.Roles["app"] = Permissions{Read: list("/a", "/b"), Write: list()} }},
		"a deleted role stays with its users": {true, Command{Op: OpDeleteRole, Name: "app"},
			func(t *Table) { delete(t.Roles, "app") }},
	} {
		want := sample(c.enabled)
		want.Version++
		c.change(want)
		if got, err := sample(c.enabled).Apply(&c.cmd); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v\n got %+v\nwant %+v", name, err, got, want)
		}
	}
}

func TestApplyRejects(t *testing.T) {
	on, off := sample(true), sample(false)
	on.Users["alice"] = User{"a", list("app")}
	on.Roles["app"] = Permissions{Read: list("/a"), Write: list("/w")}
	const badName = "A name must have 1 to 255 bytes and no control characters."
	const emptyPattern = "A key pattern cannot be empty. Use /* for all keys."
	const rootRole = "Cannot modify role root: is root role."
	for _, c := range []struct {
		table *Table
		cmd   Command
		want  Error
	}{
		{on, Command{Op: "rename"}, Error{Invalid, `Unknown operation "rename".`}},
		{on, Command{Op: OpEnable}, Error{Conflict, "already enabled"}},
		{new(Table), Command{Op: OpEnable}, Error{Conflict, "No root user available, please create one"}},
		{off, Command{Op: OpDisable}, Error{Conflict, "already disabled"}},

		{on, Command{Op: OpCreateUser, Name: "bob"}, Error{Invalid, "Cannot create user bob with an empty password"}},
		{on, Command{Op: OpCreateUser, Name: "alice", Hash: "x"}, Error{Conflict, "User alice already exists."}},
		{on, Command{Op: OpCreateUser, Hash: "x"}, Error{Invalid, badName}},
		{on, Command{Op: OpPutUser, Name: "a\nb", Hash: "x"}, Error{Invalid, badName}},
		{on, Command{Op: OpCreateUser, Name: strings.Repeat("n", MaxNameBytes+1), Hash: "x"}, Error{Invalid, badName}},
		{on, Command{Op: OpUpdateUser, Name: "bob", Hash: "x"}, Error{NotFound, "User bob does not exist."}},
		{on, Command{Op: OpUpdateUser, Name: "alice", GrantRoles: list("app")}, Error{Conflict, "Granting duplicate role app for user alice"}},
		{on, Command{Op: OpUpdateUser, Name: "alice", GrantRoles: list("x", "x")}, Error{Conflict, "Granting duplicate role x for user alice"}},
		{on, Command{Op: OpUpdateUser, Name: "alice", RevokeRoles: list("x")}, Error{Conflict, "Revoking ungranted role x for user alice"}},
		{on, Command{Op: OpUpdateUser, Name: "alice"}, Error{Invalid, "User not updated. Use grant/revoke/password to update the user."}},
		{off, Command{Op: OpUpdateUser, Name: Root, RevokeRoles: list(Root)}, Error{Forbidden, "Cannot revoke role root from user root."}},
		{on, Command{Op: OpDeleteUser, Name: Root}, Error{Forbidden, "Cannot delete root user while auth is enabled."}},
		{on, Command{Op: OpDeleteUser, Name: "bob"}, Error{NotFound, "User bob does not exist"}},

		{on, Command{Op: OpCreateRole, Name: "app"}, Error{Conflict, "Role app already exists."}},
		{on, Command{Op: OpCreateRole}, Error{Invalid, badName}},
		{on, Command{Op: OpCreateRole, Name: "x", Grant: Permissions{Read: list("")}}, Error{Invalid, emptyPattern}},
		{on, Command{Op: OpUpdateRole, Name: "app", Grant: Permissions{Write: list("")}}, Error{Invalid, emptyPattern}},
		{on, Command{Op: OpUpdateRole, Name: "x"}, Error{NotFound, "Role x does not exist."}},
		{on, Command{Op: OpUpdateRole, Name: "app", Grant: Permissions{Read: list("/a")}}, Error{Conflict, "Granting duplicate read permission /a"}},
		{on, Command{Op: OpUpdateRole, Name: "app", Grant: Permissions{Write: list("/w")}}, Error{Conflict, "Granting duplicate write permission /w"}},
		{on, Command{Op: OpUpdateRole, Name: "app", Revoke: Permissions{Read: list("/w")}}, Error{Invalid, "Role not updated. Use grant/revoke to update the role."}},
		{on, Command{Op: OpDeleteRole, Name: "x"}, Error{NotFound, "Role x doesn't exist."}},
		{off, Command{Op: OpCreateRole, Name: Root}, Error{Forbidden, rootRole}},
		{off, Command{Op: OpUpdateRole, Name: Root}, Error{Forbidden, rootRole}},
		{off, Command{Op: OpDeleteRole, Name: Root}, Error{Forbidden, rootRole}},
	} {
		next, err := c.table.Apply(&c.cmd)
		if got, ok := errors.AsType[*Error](err); !ok || *got != c.want || next != nil {
			t.Errorf("%+v: got %#v, want %#v", c.cmd, err, c.want)
		}
	}
}

func TestEnablingKeepsTheGuestRole(t *testing.T) {
	table := sample(false)
	table.Roles[Guest] = Permissions{}
	if next, err := table.Apply(&Command{Op: OpEnable, Grant: Everything()}); err != nil || !next.Roles[Guest].IsEmpty() {
		t.Errorf("%+v, %v", next, err)
	}
}

// etcd counts an update as a change if it only turns a nil list into an empty one.
func TestEmptyUpdateSucceedsOnce(t *testing.T) {
	table := &Table{Users: map[string]User{"x": {Hash: "h"}}, Roles: map[string]Permissions{"x": {}}}
	for _, cmd := range []*Command{{Op: OpUpdateUser, Name: "x"}, {Op: OpUpdateRole, Name: "x"}} {
		next, err := table.Apply(cmd)
		if err != nil {
			t.Fatalf("%s: %v", cmd.Op, err)
		}
		if _, err = next.Apply(cmd); err == nil {
			t.Errorf("%s succeeded twice", cmd.Op)
		}
	}
}

func drawCommand(t *rapid.T) *Command {
	names := rapid.SampledFrom([]string{Root, Guest, "x"})
	some := func(of *rapid.Generator[string]) []string {
		return rapid.OneOf(rapid.Just[[]string](nil), rapid.SliceOfN(of, 0, 2)).Draw(t, "list")
	}
	patterns := rapid.SampledFrom([]string{"/a", "/a*", "/é\"<*"})
	return &Command{
		Op: rapid.SampledFrom([]Op{
			OpEnable, OpDisable, OpCreateUser, OpPutUser, OpUpdateUser, OpDeleteUser, OpCreateRole, OpUpdateRole, OpDeleteRole,
		}).Draw(t, "op"),
		Name:        names.Draw(t, "name"),
		Hash:        rapid.SampledFrom([]string{"h1", "h2", ""}).Draw(t, "hash"),
		GrantRoles:  some(names),
		RevokeRoles: some(names),
		Grant:       Permissions{Read: some(patterns), Write: some(patterns)},
		Revoke:      Permissions{Read: some(patterns), Write: some(patterns)},
	}
}

// The member that proposes a command tries it on its own table. The others decode it from the log,
// and may have their table from a snapshot. All must get the same result.
func TestReplicasAgree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		table := sample(false)
		for range 30 {
			cmd, before := drawCommand(t), table.Encode()
			next, err := table.Apply(cmd)
			if table.Encode() != before {
				t.Fatalf("%+v changed the table that it was applied to", cmd)
			}
			copied, copyErr := applyDecoded(t, before, cmd)
			if !reflect.DeepEqual(copyErr, err) || copied.Encode() != next.Encode() {
				t.Fatalf("%+v gives %s, %v; after decoding %s, %v", cmd, next.Encode(), err, copied.Encode(), copyErr)
			}
			if err != nil {
				continue
			}
			if next.Version != table.Version+1 {
				t.Fatalf("version %d follows %d", next.Version, table.Version)
			}
			root, exists := next.Users[Root]
			if next.Enabled && !exists || exists && !slices.Contains(root.Roles, Root) {
				t.Fatalf("%+v has locked root out: %s", cmd, next.Encode())
			}
			table = next
		}
	})
}

func applyDecoded(t *rapid.T, table string, cmd *Command) (*Table, error) {
	decoded, err := Decode(table)
	if err != nil {
		t.Fatal(err)
	}
	var logged Command
	if entry, err := json.Marshal(cmd); err != nil {
		t.Fatal(err)
	} else if err := json.Unmarshal(entry, &logged); err != nil {
		t.Fatal(err)
	}
	return decoded.Apply(&logged)
}

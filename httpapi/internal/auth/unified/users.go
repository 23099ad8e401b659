package unified

import (
	"slices"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/keyrange"
)

// This file shows and changes v3's users and roles in v2's terms.

// GuestUser is the user of v3 who stands for v2's callers without credentials. It has no password, and exists once
// v2's routes have granted something to the role guest. So a role of that name which was made for v3 opens nothing.
const GuestUser = "witan-guest"

// View returns t as a table of v2. It is for responses: nothing may be granted from it.
func View(t *v3auth.Table) *v2auth.Table {
	view := &v2auth.Table{Enabled: t.Enabled, Users: map[string]v2auth.User{}, Roles: map[string]v2auth.Permissions{}}
	for name, u := range t.Users {
		view.Users[name] = v2auth.User{Hash: u.Hash, Roles: u.Roles}
	}
	for name, role := range t.Roles {
		if name != v3auth.Root {
			view.Roles[name] = viewRole(role)
		}
	}
	return view
}

func viewRole(role v3auth.Role) v2auth.Permissions {
	if len(role.Permissions) == 0 {
		return v2auth.Permissions{}
	}
	read, write := []string{}, []string{}
	for _, p := range role.Permissions {
		pattern := keyrange.Pattern(p.Key, p.RangeEnd)
		if p.Read {
			read = append(read, pattern)
		}
		if p.Write {
			write = append(write, pattern)
		}
	}
	slices.Sort(read)
	slices.Sort(write)
	return v2auth.Permissions{Read: slices.Compact(read), Write: slices.Compact(write)}
}

// Step returns the command that makes one part of a change in a table, or nil if the table needs none.
type Step func(*v3auth.Table) *v3auth.Command

// Change is a command of v2, translated. v3 has no command for several roles or ranges, so a change takes steps.
// Those that take access away come first: a change that breaks off never leaves the old password with a new role.
type Change struct {
	Before, After *v2auth.Table // views, for the response
	Steps         []Step
}

// Translate returns the change of t that c stands for. It rejects c if v2 would, or if any step would fail.
func Translate(t *v3auth.Table, c *v2auth.Command) (change Change, err error) {
	change = Change{Before: View(t), Steps: stepsOf(c)}
	// Set-up scripts create what exists here without their knowing: root, the auth itself, and a role that they have granted.
	switch {
	case c.Op == v2auth.OpCreateUser && c.Name == v2auth.Root:
		delete(change.Before.Users, c.Name)
	case c.Op == v2auth.OpEnable:
		change.Before.Enabled = false
	case c.Op == v2auth.OpCreateRole && isOnlyGranted(t, c.Name):
		delete(change.Before.Roles, c.Name)
	}
	if change.After, err = change.Before.Apply(c); err != nil {
		return Change{}, err
	}
	if c.Hash != "" && t.Users[c.Name].NoPassword {
		return Change{}, &v2auth.Error{Kind: v2auth.Conflict, Text: "User " + c.Name + " was added without a password, and cannot get one."}
	}
	if opensGuest(c) && len(t.Roles[v2auth.Guest].Permissions) > 0 && !slices.Contains(t.Users[GuestUser].Roles, v2auth.Guest) {
		return Change{}, &v2auth.Error{Kind: v2auth.Conflict, Text: "The role guest has permissions that were given for users of v3, " +
			"and this would open those keys to everybody too. Move them to another role first."}
	}
	for _, step := range change.Steps {
		if cmd := step(t); cmd != nil {
			if t, err = t.Apply(cmd); err != nil {
				return Change{}, err
			}
		}
	}
	return change, t.CheckSize()
}

// isOnlyGranted reports whether a role has users and no permissions.
func isOnlyGranted(t *v3auth.Table, role string) bool {
	for _, u := range t.Users {
		if slices.Contains(u.Roles, role) {
			return len(t.Roles[role].Permissions) == 0
		}
	}
	return false
}

func stepsOf(c *v2auth.Command) []Step {
	switch c.Op {
	case v2auth.OpEnable: // scripts go on to restrict or delete the role that v2 creates here
		return []Step{ensureRole(v2auth.Guest)}
	case v2auth.OpDisable:
		return []Step{always(v3auth.Command{Op: v3auth.OpDisable})}
	case v2auth.OpDeleteUser:
		return []Step{always(v3auth.Command{Op: v3auth.OpDeleteUser, User: c.Name})}
	case v2auth.OpDeleteRole:
		return []Step{always(v3auth.Command{Op: v3auth.OpDeleteRole, Role: c.Name})}
	case v2auth.OpCreateRole:
		return append([]Step{ensureRole(c.Name)}, permissionSteps(c)...)
	case v2auth.OpUpdateRole:
		return permissionSteps(c)
	}
	return userSteps(c)
}

func always(c v3auth.Command) Step { return func(*v3auth.Table) *v3auth.Command { return &c } }

func ensureRole(name string) Step {
	return func(t *v3auth.Table) *v3auth.Command {
		if _, exists := t.Roles[name]; exists {
			return nil
		}
		return &v3auth.Command{Op: v3auth.OpAddRole, Role: name}
	}
}

func userSteps(c *v2auth.Command) (steps []Step) {
	for _, role := range c.RevokeRoles {
		steps = append(steps, always(v3auth.Command{Op: v3auth.OpRevokeRole, User: c.Name, Role: role}))
	}
	if c.Hash != "" {
		steps = append(steps, func(t *v3auth.Table) *v3auth.Command {
			op := v3auth.OpChangePassword
			if _, exists := t.Users[c.Name]; c.Op == v2auth.OpPutUser && !exists || c.Op == v2auth.OpCreateUser && c.Name != v2auth.Root {
				op = v3auth.OpAddUser
			}
			return &v3auth.Command{Op: op, User: c.Name, Hash: c.Hash}
		})
	}
	for _, role := range c.GrantRoles { // only v2 grants a role that does not exist yet
		steps = append(steps, ensureRole(role), always(v3auth.Command{Op: v3auth.OpGrantRole, User: c.Name, Role: role}))
	}
	return steps
}

func permissionSteps(c *v2auth.Command) (steps []Step) {
	for _, pattern := range slices.Concat(c.Revoke.Read, c.Revoke.Write, c.Grant.Read, c.Grant.Write) {
		steps = append(steps, func(t *v3auth.Table) *v3auth.Command { return setPermission(t.Roles[c.Name], c, pattern) })
	}
	if opensGuest(c) {
		steps = append(steps, ensureGuestUser, always(v3auth.Command{Op: v3auth.OpGrantRole, User: GuestUser, Role: v2auth.Guest}))
	}
	return steps
}

func opensGuest(c *v2auth.Command) bool { return c.Name == v2auth.Guest && !c.Grant.IsEmpty() }

func ensureGuestUser(t *v3auth.Table) *v3auth.Command {
	if _, exists := t.Users[GuestUser]; exists {
		return nil
	}
	return &v3auth.Command{Op: v3auth.OpAddUser, User: GuestUser}
}

// setPermission returns the command for one pattern of c. v3 has one permission for each range, which a grant
// replaces, so the right that c does not name is carried over.
func setPermission(role v3auth.Role, c *v2auth.Command, pattern string) *v3auth.Command {
	var old v3auth.Permission
	old.Key, old.RangeEnd = keyrange.PatternRequest(pattern)
	for _, p := range role.Permissions {
		if keyrange.Pattern(p.Key, p.RangeEnd) == pattern {
			old = v3auth.Permission{Key: p.Key, RangeEnd: p.RangeEnd, Read: old.Read || p.Read, Write: old.Write || p.Write}
		}
	}
	next := old
	next.Read = (old.Read || slices.Contains(c.Grant.Read, pattern)) && !slices.Contains(c.Revoke.Read, pattern)
	next.Write = (old.Write || slices.Contains(c.Grant.Write, pattern)) && !slices.Contains(c.Revoke.Write, pattern)
	switch {
	case next.Read == old.Read && next.Write == old.Write:
		return nil
	case next.Read || next.Write:
		return &v3auth.Command{Op: v3auth.OpGrantPermission, Role: c.Name, Permission: next}
	}
	return &v3auth.Command{Op: v3auth.OpRevokePermission, Role: c.Name, Permission: next}
}

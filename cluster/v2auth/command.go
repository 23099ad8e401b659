package v2auth

import (
	"maps"
	"slices"
	"strings"
	"unicode"
)

// Op is what a Command does. The values are part of the log format.
type Op string

// The operations. The comments list the fields of Command that each uses in addition to Name.
const (
	OpEnable     Op = "enable" // Grant: what Guest gets if that role does not exist
	OpDisable    Op = "disable"
	OpCreateUser Op = "createUser" // Hash, GrantRoles
	OpPutUser    Op = "putUser"    // Hash: create the user, or change the password
	OpUpdateUser Op = "updateUser" // Hash, GrantRoles, RevokeRoles
	OpDeleteUser Op = "deleteUser"
	OpCreateRole Op = "createRole" // Grant
	OpUpdateRole Op = "updateRole" // Grant, Revoke
	OpDeleteRole Op = "deleteRole"
)

// MaxNameBytes is the length of the longest name of a user or role.
const MaxNameBytes = 255

// Command is one change of a Table.
type Command struct {
	Op          Op          `json:"op"`
	Name        string      `json:"name,omitempty"` // of the user or role
	Hash        string      `json:"hash,omitempty"` // "" = no new password
	GrantRoles  []string    `json:"grantRoles,omitzero"`
	RevokeRoles []string    `json:"revokeRoles,omitzero"`
	Grant       Permissions `json:"grant,omitzero"`
	Revoke      Permissions `json:"revoke,omitzero"`
}

// Apply returns a new table with c applied, or an *Error. It does not modify t.
func (t *Table) Apply(c *Command) (*Table, error) {
	next := &Table{Version: t.Version + 1, Enabled: t.Enabled, Users: map[string]User{}, Roles: map[string]Permissions{}}
	maps.Copy(next.Users, t.Users)
	maps.Copy(next.Roles, t.Roles)
	if err := next.change(c); err != nil {
		return nil, err
	}
	return next, nil
}

// change applies c to a new table. Its slices are shared with the previous table, so they must be
// replaced and not modified.
func (t *Table) change(c *Command) error {
	switch c.Op {
	case OpEnable:
		return t.enable(c.Grant)
	case OpDisable:
		return t.disable()
	case OpCreateUser:
		return t.createUser(c)
	case OpPutUser:
		if _, exists := t.Users[c.Name]; !exists {
			return t.createUser(c)
		}
		return t.updateUser(c)
	case OpUpdateUser:
		return t.updateUser(c)
	case OpDeleteUser:
		return t.deleteUser(c.Name)
	case OpCreateRole:
		return t.createRole(c)
	case OpUpdateRole:
		return t.updateRole(c)
	case OpDeleteRole:
		return t.deleteRole(c.Name)
	}
	return reject(Invalid, "Unknown operation %q.", c.Op)
}

func (t *Table) enable(guest Permissions) error {
	if t.Enabled {
		return reject(Conflict, "already enabled")
	}
	if _, ok := t.Users[Root]; !ok {
		return reject(Conflict, "No root user available, please create one")
	}
	if _, ok := t.Roles[Guest]; !ok {
		t.Roles[Guest] = guest
	}
	t.Enabled = true
	return nil
}

func (t *Table) disable() error {
	if !t.Enabled {
		return reject(Conflict, "already disabled")
	}
	t.Enabled = false
	return nil
}

func (t *Table) createUser(c *Command) error {
	if c.Hash == "" {
		return reject(Invalid, "Cannot create user %s with an empty password", c.Name)
	}
	if _, exists := t.Users[c.Name]; exists {
		return reject(Conflict, "User %s already exists.", c.Name)
	}
	if err := checkName(c.Name); err != nil {
		return err
	}
	roles := slices.Clone(c.GrantRoles)
	if c.Name == Root && !slices.Contains(roles, Root) {
		roles = append(roles, Root)
	}
	t.Users[c.Name] = User{Hash: c.Hash, Roles: roles}
	return nil
}

func (t *Table) updateUser(c *Command) error {
	u, err := t.User(c.Name)
	if err != nil {
		return err
	}
	roles, duplicate := with(u.Roles, c.GrantRoles)
	if duplicate != nil {
		return reject(Conflict, "Granting duplicate role %s for user %s", *duplicate, c.Name)
	}
	for _, role := range c.RevokeRoles {
		i, granted := slices.BinarySearch(roles, role)
		if !granted {
			return reject(Conflict, "Revoking ungranted role %s for user %s", role, c.Name)
		}
		roles = slices.Delete(roles, i, i+1)
	}
	if c.Name == Root && !slices.Contains(roles, Root) {
		return reject(Forbidden, "Cannot revoke role root from user root.")
	}
	if c.Hash == "" && same(u.Roles, roles) {
		return reject(Invalid, "User not updated. Use grant/revoke/password to update the user.")
	}
	if c.Hash != "" {
		u.Hash = c.Hash
	}
	u.Roles = roles
	t.Users[c.Name] = u
	return nil
}

func (t *Table) deleteUser(name string) error {
	if t.Enabled && name == Root {
		return reject(Forbidden, "Cannot delete root user while auth is enabled.")
	}
	if _, ok := t.Users[name]; !ok {
		return reject(NotFound, "User %s does not exist", name)
	}
	delete(t.Users, name)
	return nil
}

func (t *Table) createRole(c *Command) error {
	if err := checkRole(c.Name, c.Grant); err != nil {
		return err
	}
	if _, exists := t.Roles[c.Name]; exists {
		return reject(Conflict, "Role %s already exists.", c.Name)
	}
	t.Roles[c.Name] = c.Grant
	return nil
}

func (t *Table) updateRole(c *Command) error {
	if err := checkRole(c.Name, c.Grant); err != nil {
		return err
	}
	old, err := t.Role(c.Name)
	if err != nil {
		return err
	}
	read, duplicate := with(old.Read, c.Grant.Read)
	if duplicate != nil {
		return reject(Conflict, "Granting duplicate read permission %s", *duplicate)
	}
	write, duplicate := with(old.Write, c.Grant.Write)
	if duplicate != nil {
		return reject(Conflict, "Granting duplicate write permission %s", *duplicate)
	}
	p := Permissions{Read: without(read, c.Revoke.Read), Write: without(write, c.Revoke.Write)}
	if same(old.Read, p.Read) && same(old.Write, p.Write) {
		return reject(Invalid, "Role not updated. Use grant/revoke to update the role.")
	}
	t.Roles[c.Name] = p
	return nil
}

func (t *Table) deleteRole(name string) error {
	if err := checkRole(name, Permissions{}); err != nil {
		return err
	}
	if _, ok := t.Roles[name]; !ok {
		return reject(NotFound, "Role %s doesn't exist.", name)
	}
	delete(t.Roles, name)
	return nil
}

func checkRole(name string, granted Permissions) error {
	if name == Root {
		return reject(Forbidden, "Cannot modify role root: is root role.")
	}
	if slices.Contains(granted.Read, "") || slices.Contains(granted.Write, "") {
		return reject(Invalid, "A key pattern cannot be empty. Use /* for all keys.")
	}
	return checkName(name)
}

func checkName(name string) error {
	if name == "" || len(name) > MaxNameBytes || strings.ContainsFunc(name, unicode.IsControl) {
		return reject(Invalid, "A name must have 1 to %d bytes and no control characters.", MaxNameBytes)
	}
	return nil
}

// with returns the sorted union of two lists, or the first added item that is
// in it already.
func with(list, added []string) (union []string, duplicate *string) {
	union = sortedSet(list)
	for _, item := range added {
		i, found := slices.BinarySearch(union, item)
		if found {
			return nil, &item
		}
		union = slices.Insert(union, i, item)
	}
	return union, nil
}

// without removes items from a sorted set, in place.
func without(set, removed []string) []string {
	for _, item := range removed {
		if i, found := slices.BinarySearch(set, item); found {
			set = slices.Delete(set, i, i+1)
		}
	}
	return set
}

// same compares as etcd does: an update that turns a nil list into an empty one
// counts as a change.
func same(old, updated []string) bool { return old != nil && slices.Equal(old, updated) }

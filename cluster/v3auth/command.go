package v3auth

import (
	"bytes"
	"maps"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Op is what a Command does. The values are part of the log format.
type Op string

// The operations. The comments list the fields of Command that each uses.
const (
	OpEnable           Op = "enable" // TokenKey
	OpDisable          Op = "disable"
	OpAddUser          Op = "addUser"          // User, Hash ("" for a user who can never have a password)
	OpDeleteUser       Op = "deleteUser"       // User
	OpChangePassword   Op = "changePassword"   // User, Hash
	OpGrantRole        Op = "grantRole"        // User, Role
	OpRevokeRole       Op = "revokeRole"       // User, Role
	OpAddRole          Op = "addRole"          // Role
	OpDeleteRole       Op = "deleteRole"       // Role
	OpGrantPermission  Op = "grantPermission"  // Role, Permission
	OpRevokePermission Op = "revokePermission" // Role; Key and RangeEnd of Permission
	OpUnify            Op = "unify"            // sets Table.Unified
	OpSeparate         Op = "separate"         // clears it
)

// Command is one change of a Table.
type Command struct {
	Op         Op         `json:"op"`
	User       string     `json:"user,omitempty"`
	Role       string     `json:"role,omitempty"`
	Hash       string     `json:"hash,omitempty"`
	Permission Permission `json:"permission,omitzero"`
	TokenKey   []byte     `json:"tokenKey,omitempty"` // package cluster fills it in
}

// changes has the function of each operation. It works on a new table whose maps and slices are shared
// with the previous one, so it replaces them and modifies none. It returns false if there is nothing to do.
var changes = map[Op]func(*Table, *Command) (changed bool, err error){
	OpEnable:           (*Table).enable,
	OpDisable:          (*Table).disable,
	OpAddUser:          (*Table).addUser,
	OpDeleteUser:       (*Table).deleteUser,
	OpChangePassword:   (*Table).changePassword,
	OpGrantRole:        (*Table).grantRole,
	OpRevokeRole:       (*Table).revokeRole,
	OpAddRole:          (*Table).addRole,
	OpDeleteRole:       (*Table).deleteRole,
	OpGrantPermission:  (*Table).grantPermission,
	OpRevokePermission: (*Table).revokePermission,
	OpUnify:            (*Table).setUnified,
	OpSeparate:         (*Table).setUnified,
}

// SetsUnified reports whether the operation changes Table.Unified, and so needs cluster version 3.
func (o Op) SetsUnified() bool { return o == OpUnify || o == OpSeparate }

// ErrCannotUnify rejects a change of Table.Unified below cluster version 3.
var ErrCannotUnify = status.Error(codes.FailedPrecondition,
	"the setting needs cluster version 3: upgrade all members, and start them without --max-cluster-version")

// Known reports whether this build has the operation.
func (o Op) Known() bool { return changes[o] != nil }

// Apply returns a new table with c applied. It does not modify t. It returns t itself for what etcd
// ignores: to enable or disable auth a second time, or to grant a role that the user has.
func (t *Table) Apply(c *Command) (*Table, error) {
	if !c.Op.Known() {
		return nil, status.Errorf(codes.InvalidArgument, "etcdserver: the operation %q on users and roles is unknown", c.Op)
	}
	next := t.WithTokenKey(t.TokenKey)
	next.Version++
	switch changed, err := changes[c.Op](next, c); {
	case err != nil:
		return nil, err
	case !changed:
		return t, nil
	}
	return next, nil
}

// NextToEnable returns the next of the commands after which this table guards both APIs. rootHash is
// for a table without the user root.
func (t *Table) NextToEnable(rootHash string) *Command {
	root, hasUser := t.Users[Root]
	_, hasRole := t.Roles[Root]
	switch {
	case !t.Unified:
		return &Command{Op: OpUnify}
	case !hasUser:
		return &Command{Op: OpAddUser, User: Root, Hash: rootHash}
	case !hasRole:
		return &Command{Op: OpAddRole, Role: Root}
	case !slices.Contains(root.Roles, Root):
		return &Command{Op: OpGrantRole, User: Root, Role: Root}
	}
	return &Command{Op: OpEnable}
}

func (t *Table) enable(c *Command) (bool, error) {
	if t.Enabled {
		return false, nil
	}
	t.Enabled, t.Since, t.TokenKey = true, t.Version, c.TokenKey
	return true, t.checkRoot()
}

func (t *Table) disable(*Command) (bool, error) {
	changed := t.Enabled
	t.Enabled, t.TokenKey = false, nil
	return changed, nil
}

func (t *Table) setUnified(c *Command) (bool, error) {
	if t.Since == t.Version-1 && len(t.Users)+len(t.Roles) == 0 {
		t.Since = t.Version // the table stays unused, so a backup needs no room for it
	}
	was := t.Unified
	t.Unified = c.Op == OpUnify
	return t.Unified != was, nil
}

func (t *Table) addUser(c *Command) (bool, error) {
	if _, exists := t.Users[c.User]; exists {
		return false, rpctypes.ErrGRPCUserAlreadyExist
	}
	t.Users = with(t.Users, c.User, User{Hash: c.Hash, Since: t.Version, NoPassword: c.Hash == ""})
	return true, checkUser(c.User, c.Hash)
}

func (t *Table) deleteUser(c *Command) (bool, error) {
	if t.Enabled && c.User == Root {
		return false, rpctypes.ErrGRPCInvalidAuthMgmt
	}
	if _, exists := t.Users[c.User]; !exists {
		return false, rpctypes.ErrGRPCUserNotFound
	}
	t.Users = without(t.Users, c.User)
	return true, nil
}

func (t *Table) changePassword(c *Command) (bool, error) {
	u, exists := t.Users[c.User]
	if !exists {
		return false, rpctypes.ErrGRPCUserNotFound
	}
	if u.Since = t.Version; !u.NoPassword {
		u.Hash = c.Hash
	}
	t.Users = with(t.Users, c.User, u)
	return true, checkUser(c.User, c.Hash)
}

func (t *Table) grantRole(c *Command) (bool, error) {
	u, exists := t.Users[c.User]
	if !exists {
		return false, rpctypes.ErrGRPCUserNotFound
	}
	if _, exists := t.Roles[c.Role]; !exists && c.Role != Root {
		return false, rpctypes.ErrGRPCRoleNotFound
	}
	i, has := slices.BinarySearch(u.Roles, c.Role)
	if has {
		return false, nil
	}
	u.Roles = slices.Insert(slices.Clone(u.Roles), i, c.Role)
	t.Users = with(t.Users, c.User, u)
	return true, nil
}

func (t *Table) revokeRole(c *Command) (bool, error) {
	u, exists := t.Users[c.User]
	switch {
	case t.Enabled && c.User == Root && c.Role == Root:
		return false, rpctypes.ErrGRPCInvalidAuthMgmt
	case !exists:
		return false, rpctypes.ErrGRPCUserNotFound
	case !slices.Contains(u.Roles, c.Role):
		return false, rpctypes.ErrGRPCRoleNotGranted
	}
	t.Users = with(t.Users, c.User, u.withoutRole(c.Role))
	return true, nil
}

func (u User) withoutRole(role string) User {
	u.Roles = slices.DeleteFunc(slices.Clone(u.Roles), func(r string) bool { return r == role })
	return u
}

func (t *Table) addRole(c *Command) (bool, error) {
	if _, exists := t.Roles[c.Role]; exists {
		return false, rpctypes.ErrGRPCRoleAlreadyExist
	}
	t.Roles = with(t.Roles, c.Role, Role{})
	return true, checkRole(c.Role)
}

func (t *Table) deleteRole(c *Command) (bool, error) {
	if t.Enabled && c.Role == Root {
		return false, rpctypes.ErrGRPCInvalidAuthMgmt
	}
	if _, exists := t.Roles[c.Role]; !exists {
		return false, rpctypes.ErrGRPCRoleNotFound
	}
	t.Roles, t.Users = without(t.Roles, c.Role), maps.Clone(t.Users)
	for name, u := range t.Users {
		if slices.Contains(u.Roles, c.Role) {
			t.Users[name] = u.withoutRole(c.Role)
		}
	}
	return true, nil
}

// grantPermission replaces the permission for the same range. A new one follows those with the same key.
func (t *Table) grantPermission(c *Command) (bool, error) {
	p := c.Permission
	if !p.hasKeys() || !p.Read && !p.Write {
		return false, rpctypes.ErrGRPCInvalidAuthMgmt
	}
	role, exists := t.Roles[c.Role]
	if !exists {
		return false, rpctypes.ErrGRPCRoleNotFound
	}
	i := slices.IndexFunc(role.Permissions, func(q Permission) bool { return p.sameRange(q) || bytes.Compare(q.Key, p.Key) > 0 })
	if i < 0 {
		i = len(role.Permissions)
	}
	rest := slices.DeleteFunc(slices.Clone(role.Permissions[i:]), p.sameRange) // a table of etcd may have a range twice
	p.Key, p.RangeEnd = bytes.Clone(p.Key), bytes.Clone(p.RangeEnd)
	t.Roles = with(t.Roles, c.Role, Role{Permissions: slices.Concat(role.Permissions[:i], []Permission{p}, rest)})
	return true, nil
}

func (t *Table) revokePermission(c *Command) (bool, error) {
	role, exists := t.Roles[c.Role]
	if !exists {
		return false, rpctypes.ErrGRPCRoleNotFound
	}
	left := slices.DeleteFunc(slices.Clone(role.Permissions), c.Permission.sameRange)
	if len(left) == len(role.Permissions) {
		return false, rpctypes.ErrGRPCPermissionNotGranted
	}
	t.Roles = with(t.Roles, c.Role, Role{Permissions: left})
	return true, nil
}

func (p Permission) sameRange(q Permission) bool {
	return bytes.Equal(p.Key, q.Key) && bytes.Equal(p.RangeEnd, q.RangeEnd)
}

// with returns a copy of m in which name has the given value.
func with[V any](m map[string]V, name string, value V) map[string]V {
	next := make(map[string]V, len(m)+1)
	maps.Copy(next, m)
	next[name] = value
	return next
}

// without returns a copy of m that lacks name.
func without[V any](m map[string]V, name string) map[string]V {
	next := maps.Clone(m)
	delete(next, name)
	return next
}

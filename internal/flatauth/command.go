package flatauth

// Op is what a Command does. The values are part of the log format.
type Op string

// The operations. The comments list the fields of Command that each uses.
const (
	OpEnable           Op = "enable" // TokenKey
	OpDisable          Op = "disable"
	OpAddUser          Op = "addUser"          // User, Hash
	OpDeleteUser       Op = "deleteUser"       // User
	OpChangePassword   Op = "changePassword"   // User, Hash
	OpGrantRole        Op = "grantRole"        // User, Role
	OpRevokeRole       Op = "revokeRole"       // User, Role
	OpAddRole          Op = "addRole"          // Role
	OpDeleteRole       Op = "deleteRole"       // Role
	OpGrantPermission  Op = "grantPermission"  // Role, Permission
	OpRevokePermission Op = "revokePermission" // Role; Key and RangeEnd of Permission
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

// Apply returns a new table with c applied. It does not modify t.
func (t *Table) Apply(c *Command) (*Table, error) { panic("SKELETON") }

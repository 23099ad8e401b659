package v2auth

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/witan-kv/witan/internal/util/strictjson"
)

// Names with a fixed meaning.
const (
	Root  = "root"  // the role that may do everything, and the user who always has it
	Guest = "guest" // the role of callers without credentials
)

// MaxTableBytes bounds an encoded table, which has to fit into one log entry
// when a cluster is restored.
const MaxTableBytes = 1 << 20

// Table holds the users and roles of a cluster. The zero Table is that of a new
// cluster. Tables are shared between goroutines, so nothing in one may be changed.
type Table struct {
	Version uint64                 `json:"version"` // the number of commands applied
	Enabled bool                   `json:"enabled,omitempty"`
	Users   map[string]User        `json:"users,omitempty"`
	Roles   map[string]Permissions `json:"roles,omitempty"` // without Root
}

// User is an entry of Table.Users.
type User struct {
	Hash  string   `json:"hash"`  // of the password, by bcrypt
	Roles []string `json:"roles"` // they need not exist
}

// Permissions are the key patterns of a role. A pattern that ends with "*"
// matches every key that begins with the rest of it; any other matches one key.
// Clients can tell a nil list from an empty one.
//
// The empty pattern matches nothing. Only OpEnable can store it, as a mark on the
// role Guest (httpapi/internal/auth/unified/guest.go).
type Permissions struct {
	Read  []string `json:"read"`
	Write []string `json:"write"`
}

// Everything returns the permissions to read and write all keys.
func Everything() Permissions {
	return Permissions{Read: []string{"/*"}, Write: []string{"/*"}}
}

// IsEmpty reports whether there is no pattern.
func (p Permissions) IsEmpty() bool { return len(p.Read) == 0 && len(p.Write) == 0 }

// User returns the user with the name, or an *Error.
func (t *Table) User(name string) (User, error) {
	u, ok := t.Users[name]
	if !ok {
		return User{}, reject(NotFound, "User %s does not exist.", name)
	}
	return u, nil
}

// Role returns the permissions of a role, Root included, or an *Error.
func (t *Table) Role(name string) (Permissions, error) {
	if name == Root {
		return Everything(), nil
	}
	p, ok := t.Roles[name]
	if !ok {
		return Permissions{}, reject(NotFound, "Role %s does not exist.", name)
	}
	return p, nil
}

// RoleNames returns the sorted names of all roles, Root included.
func (t *Table) RoleNames() []string {
	return sortedSet(append(slices.Collect(maps.Keys(t.Roles)), Root))
}

// Encode returns the table as JSON, or "" if it is nil or was never changed.
func (t *Table) Encode() string {
	if t == nil || t.Version == 0 {
		return ""
	}
	b, err := json.Marshal(t)
	if err != nil {
		panic(err) // the type always encodes
	}
	return string(b)
}

// Decode is the inverse of Encode. It returns nil for "", and fails for a field that it does not know.
func Decode(text string) (*Table, error) {
	if text == "" {
		return nil, nil
	}
	t := new(Table)
	if err := strictjson.Decode([]byte(text), t); err != nil {
		return nil, fmt.Errorf("auth: read users and roles: %w", err)
	}
	return t, nil
}

// sortedSet returns a sorted copy of list without duplicates. It is never nil.
func sortedSet(list []string) []string {
	set := append([]string{}, list...)
	slices.Sort(set)
	return slices.Compact(set)
}

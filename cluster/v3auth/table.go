// Package v3auth is the table of users and roles of etcd's v3 API (docs/internals/v3-contract.md §9).
// It has nothing in common with v2's table in cluster/v2auth.
//
// A [Table] is immutable: applying a [Command] gives a new one. A [Grant] says what one user may do
// under one table. The package is deterministic and does no I/O. It sees password hashes and never a
// password. A rejection is a gRPC status: where etcd rejects too, an ErrGRPC error of its package rpctypes.
package v3auth

import (
	"encoding/json"
	"fmt"
	"sync"

	"github.com/witan-kv/witan/internal/util/strictjson"
)

// Root is the name of the role that may do everything, and of the user who must have it.
const Root = "root"

// Table holds the users and roles of a cluster. The zero Table is that of a new cluster. Tables are
// shared between goroutines, so nothing in one may be changed. They must not be copied either.
type Table struct {
	Version uint64          `json:"version"` // rises by one with each command
	Enabled bool            `json:"enabled,omitempty"`
	Users   map[string]User `json:"users,omitempty"`
	Roles   map[string]Role `json:"roles,omitempty"`
	// Since is the version with which auth was last enabled, or the cluster began. Tokens of earlier versions have ended.
	Since uint64 `json:"since,omitempty"`
	// TokenKey signs tokens, so that they hold on every member. A backup does not have it.
	TokenKey []byte `json:"tokenKey,omitempty"`
	// Unified is the cluster's setting of that name (docs/v2-or-v3.md, "Users"). It needs cluster version 3. It is in
	// this table so that it is changed, leased, copied and seeded with the users. A backup has it in its header.
	Unified bool `json:"unified,omitempty"`

	grants sync.Map // of Grant by name, for the users that have been asked for
}

// User is an entry of Table.Users.
type User struct {
	Hash  string   `json:"hash,omitempty"`  // of the password, by bcrypt; "" for a user without one
	Roles []string `json:"roles,omitempty"` // sorted
	// Since is the table's version when the user was added or got its password. Tokens of earlier
	// versions have ended.
	Since uint64 `json:"since,omitempty"`
	// NoPassword says that the user was added without a password. As in etcd, it can never get one.
	NoPassword bool `json:"noPassword,omitempty"`
}

// Role is an entry of Table.Roles.
type Role struct {
	Permissions []Permission `json:"permissions,omitempty"` // sorted by key
}

// Permission allows reading or writing a key, or a range as in a request.
type Permission struct {
	Key      []byte `json:"key"`
	RangeEnd []byte `json:"rangeEnd,omitempty"`
	Read     bool   `json:"read,omitempty"`
	Write    bool   `json:"write,omitempty"`
}

// WithTokenKey returns a table that differs from t only in its TokenKey. The two share their maps.
func (t *Table) WithTokenKey(key []byte) *Table {
	return &Table{Version: t.Version, Enabled: t.Enabled, Users: t.Users, Roles: t.Roles, Since: t.Since, TokenKey: key, Unified: t.Unified}
}

// WithUnified returns a table that differs from t only in Unified. A nil t is the table of a new cluster.
func (t *Table) WithUnified(on bool) *Table {
	if t == nil {
		t = new(Table)
	}
	next := t.WithTokenKey(t.TokenKey)
	next.Unified = on
	return next
}

// Renumbered returns the table at a version, with all earlier tokens ended. It returns t if that has the
// version already. A nil t is the table of a new cluster.
func (t *Table) Renumbered(version uint64) *Table {
	if t == nil {
		t = new(Table)
	}
	if version <= t.Version {
		return t
	}
	next := t.WithTokenKey(t.TokenKey)
	next.Version, next.Since = version, version
	return next
}

// Encode returns the table for a backup, without TokenKey and Unified. It is "" if no command has changed the rest.
func (t *Table) Encode() string {
	if t.Version == t.Since && len(t.Users)+len(t.Roles) == 0 {
		return ""
	}
	text, _ := json.Marshal(t.WithTokenKey(nil).WithUnified(false)) // nothing in a table can fail to encode
	return string(text)
}

// Decode is the inverse of Encode. It returns nil for "", and rejects a table that is not valid.
func Decode(text string) (*Table, error) {
	if text == "" {
		return nil, nil
	}
	t := new(Table)
	err := strictjson.Decode([]byte(text), t)
	if err == nil {
		err = t.Validate()
	}
	if err != nil {
		return nil, fmt.Errorf("the users and roles of the v3 API cannot be read: %w", err)
	}
	return t.WithTokenKey(nil).WithUnified(false), nil
}

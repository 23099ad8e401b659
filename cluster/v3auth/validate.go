package v3auth

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// MaxNameBytes is the length of the longest name of a user or role.
	MaxNameBytes = 1024

	// MaxTableBytes bounds an encoded table, which has to fit into one log entry after a restore. It is
	// enough for 10,000 users with a role and two ranges each.
	MaxTableBytes = 4 << 20

	maxHashBytes = 255     // bcrypt's have 60
	maxVersion   = 1 << 53 // a JSON Web Token has the version as a floating-point number
)

// Validate returns an error for a table from outside, such as a backup, that cannot be served. It accepts
// what etcd can leave behind: a role that is granted and does not exist, and a range without keys.
func (t *Table) Validate() error {
	if t.Version > maxVersion || t.Since > t.Version || t.Version == 0 && len(t.Users)+len(t.Roles) > 0 {
		return fmt.Errorf("the version %d is impossible", t.Version)
	}
	for _, name := range slices.Sorted(maps.Keys(t.Users)) {
		if err := t.validateUser(name); err != nil {
			return fmt.Errorf("user %.64q: %s", name, status.Convert(err).Message())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(t.Roles)) {
		if err := checkRole(name); err != nil {
			return fmt.Errorf("role %.64q: %s", name, status.Convert(err).Message())
		}
	}
	if t.Enabled && t.checkRoot() != nil {
		return errors.New("auth is enabled, but there is no user root with the role root")
	}
	if size := len(t.Encode()); size > MaxTableBytes {
		return fmt.Errorf("users and roles take %d bytes, and the limit is %d", size, MaxTableBytes)
	}
	return nil
}

func (t *Table) validateUser(name string) error {
	u := t.Users[name]
	if u.Since > t.Version {
		return errors.New("it is newer than the table")
	}
	for i, role := range u.Roles {
		if err := checkRole(role); err != nil {
			return err
		}
		if i > 0 && role <= u.Roles[i-1] {
			return errors.New("its roles are not in order")
		}
	}
	return checkUser(name, u.Hash)
}

// CheckSize rejects a table above MaxTableBytes. It is no part of Apply, so that the limit can change
// without changing the result of an old log entry.
func (t *Table) CheckSize() error {
	if len(t.Encode()) > MaxTableBytes {
		return status.Errorf(codes.InvalidArgument,
			"etcdserver: users and roles would take more than %d bytes; remove some, or grant fewer ranges", MaxTableBytes)
	}
	return nil
}

// checkRoot returns an error unless somebody can administer the cluster while auth is enabled.
func (t *Table) checkRoot() error {
	switch u, exists := t.Users[Root]; {
	case !exists:
		return rpctypes.ErrGRPCRootUserNotExist
	case !slices.Contains(u.Roles, Root):
		return rpctypes.ErrGRPCRootRoleNotExist
	}
	return nil
}

func checkUser(name, hash string) error {
	if name == "" {
		return rpctypes.ErrGRPCUserEmpty
	}
	if err := checkText("user name", name, MaxNameBytes); err != nil {
		return err
	}
	return checkText("password hash", hash, maxHashBytes)
}

func checkRole(name string) error {
	if name == "" {
		return rpctypes.ErrGRPCRoleEmpty
	}
	return checkText("role name", name, MaxNameBytes)
}

// checkText rejects a string that is too long, or that JSON would not store unchanged.
func checkText(what, text string, limit int) error {
	switch {
	case len(text) > limit:
		return status.Errorf(codes.InvalidArgument, "etcdserver: %s is longer than %d bytes", what, limit)
	case !utf8.ValidString(text):
		return status.Errorf(codes.InvalidArgument, "etcdserver: %s is not valid UTF-8", what)
	}
	return nil
}

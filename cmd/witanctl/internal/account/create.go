// Package account creates a user together with a role of the same name, for "user add" in both APIs.
//
// Neither API has a transaction for that. So the user comes last, and cannot log in with only some of its permissions.
// After a failure, the earlier steps are undone.
package account

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/openapi/client"
)

// undoTimeout limits the clean-up, which also runs after an interrupt or a timeout.
const undoTimeout = 15 * time.Second

// Directory is the users and roles of one API.
type Directory interface {
	// Has reports whether there is a user, and whether there is a role, with this name.
	Has(ctx context.Context, name string) (user, role bool, err error)
	// AddRole fails if the role exists.
	AddRole(ctx context.Context, name string) error
	// GrantAccess gives a new role its permissions. Each pattern in access.Write is in access.Read too.
	GrantAccess(ctx context.Context, role string, access client.Access) error
	// AddUser creates a user with the role of the same name. It fails if the user exists.
	AddUser(ctx context.Context, name, password string) error
	RemoveUser(ctx context.Context, name string) error
	RemoveRole(ctx context.Context, name string) error
}

// UserExists returns the error for a user that cannot be added again. program is cli.App.Program.
func UserExists(program, name string) error {
	return fmt.Errorf("the user %s already exists; to change its password, use '%s user passwd'", name, program)
}

// Account is a user and a role to be created.
type Account struct {
	Name    string
	Grants  *Grants
	Program string // see cli.App.Program
}

// CheckNew fails if the user or the role exists.
func (a Account) CheckNew(ctx context.Context, d Directory) error {
	switch user, role, err := d.Has(ctx, a.Name); {
	case err != nil:
		return err
	case user:
		return UserExists(a.Program, a.Name)
	case role:
		return fmt.Errorf("the role %s already exists; remove it, choose another name, or leave out --read and --readwrite", a.Name)
	}
	return nil
}

// Create creates both the role and the user, or neither.
func (a Account) Create(ctx context.Context, d Directory, password string) error {
	if err := a.CheckNew(ctx, d); err != nil {
		return err
	}
	// A step that fails with a timeout may still have taken effect. Only a name that is taken is somebody else's.
	err := d.AddRole(ctx, a.Name)
	if isTaken(err) {
		return err
	}
	if err == nil {
		err = d.GrantAccess(ctx, a.Name, a.Grants.access())
	}
	ownsUser := false
	if err == nil {
		err = d.AddUser(ctx, a.Name, password)
		ownsUser = !isTaken(err)
	}
	if err == nil {
		return nil
	}
	if undoErr := a.undo(ctx, d, ownsUser); undoErr != nil {
		return fmt.Errorf("%w; the user or the role %s may remain, so remove them before you try again: %w", err, a.Name, undoErr)
	}
	return err
}

func (a Account) undo(ctx context.Context, d Directory, ownsUser bool) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTimeout)
	defer cancel()
	user, role, err := d.Has(ctx, a.Name)
	if err == nil && user && ownsUser {
		err = d.RemoveUser(ctx, a.Name)
	}
	if err == nil && role {
		err = d.RemoveRole(ctx, a.Name)
	}
	return err
}

// isTaken reports whether err says that a user or a role exists, in v2, in v3's JSON API or in gRPC.
func isTaken(err error) bool {
	if err == nil {
		return false
	}
	message := rpctypes.ErrorDesc(err)
	if response, ok := errors.AsType[*client.Error](err); ok {
		if response.Status == http.StatusConflict {
			return true
		}
		message = response.Message
	}
	return message == rpctypes.ErrUserAlreadyExist.Error() || message == rpctypes.ErrRoleAlreadyExist.Error()
}

package account

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/openapi/client"
)

// faultyDirectory has at most one user and one role. The step failsAt takes effect, and then fails and ends the command's
// context. With an error that says "exists", that is the effect of another client.
type faultyDirectory struct {
	user, role bool
	failsAt    string
	err        error
	interrupt  func()
	staysDown  bool
}

func (d *faultyDirectory) step(name string) error {
	if name != d.failsAt {
		return nil
	}
	d.interrupt()
	return d.err
}

func (d *faultyDirectory) Has(ctx context.Context, _ string) (user, role bool, err error) {
	if d.staysDown && d.role {
		return false, false, d.err
	}
	return d.user, d.role, ctx.Err()
}

func (d *faultyDirectory) AddRole(context.Context, string) error {
	d.role = true
	return d.step("role")
}

func (d *faultyDirectory) GrantAccess(context.Context, string, client.Access) error {
	return d.step("grant")
}

func (d *faultyDirectory) AddUser(context.Context, string, string) error {
	d.user = true
	return d.step("user")
}

func (d *faultyDirectory) RemoveUser(context.Context, string) error {
	d.user = false
	return nil
}

func (d *faultyDirectory) RemoveRole(context.Context, string) error {
	d.role = false
	return nil
}

func TestFailureRemovesOnlyWhatWasCreated(t *testing.T) {
	lost := errors.New("the response was lost")
	for _, c := range []struct {
		failsAt               string
		err                   error
		staysDown, user, role bool
	}{
		{failsAt: "role", err: lost},
		{failsAt: "grant", err: lost},
		{failsAt: "user", err: lost},
		{failsAt: "user", err: lost, staysDown: true, user: true, role: true},
		{failsAt: "role", err: &client.Error{Status: http.StatusConflict}, role: true},
		{failsAt: "role", err: rpctypes.ErrGRPCRoleAlreadyExist, role: true},
		{failsAt: "user", err: rpctypes.ErrUserAlreadyExist, user: true},
		{failsAt: "user", err: &client.Error{Status: http.StatusBadRequest, Message: rpctypes.ErrUserAlreadyExist.Error()}, user: true},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		d := &faultyDirectory{failsAt: c.failsAt, err: c.err, interrupt: cancel, staysDown: c.staysDown}
		err := Account{Name: "shop", Grants: &Grants{read: []string{"/shop/*"}}}.Create(ctx, d, "secret")
		if !errors.Is(err, c.err) || strings.Contains(err.Error(), "may remain") != c.staysDown {
			t.Errorf("%+v: got %v", c, err)
		}
		if d.user != c.user || d.role != c.role {
			t.Errorf("%+v: the user remains: %t, the role: %t", c, d.user, d.role)
		}
	}
}

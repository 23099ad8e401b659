package users

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/openapi/client"
)

// directory is the users and roles of one API. For v2 it is a *client.Client.
type directory interface {
	SetAuthEnabled(ctx context.Context, enabled bool) error

	Users(ctx context.Context) ([]client.User, error)
	User(ctx context.Context, name string) (client.User, error)
	SetUser(ctx context.Context, name, password string) error
	RemoveUser(ctx context.Context, name string) error
	GrantRoles(ctx context.Context, user string, roles ...string) error
	RevokeRoles(ctx context.Context, user string, roles ...string) error

	Roles(ctx context.Context) ([]client.Role, error)
	Role(ctx context.Context, name string) (client.Role, error)
	AddRole(ctx context.Context, name string) error
	RemoveRole(ctx context.Context, name string) error
	GrantAccess(ctx context.Context, role string, access client.Access) error
	RevokeAccess(ctx context.Context, role string, access client.Access) error
}

// identity is the response of /v2/auth/whoami.
type identity struct {
	client.Identity
	ClusterKey bool `json:"clusterKey,omitempty"`
}

func whoAmI(ctx context.Context, c *client.Client) (me identity, err error) {
	err = c.Call(ctx, http.MethodGet, "/v2/auth/whoami", nil, &me)
	return me, err
}

// directoryOf returns the directory that a command works on. With a cluster key, that is the directory that guards the keys.
//
// On other clusters, scripts use these commands to prepare v2's users while only v3 has auth. So there a command
// goes to v3 only if it would fail in v2: if lookUp is not nil, and does not find the command's user or role.
func directoryOf(ctx context.Context, app *cli.App, c *client.Client, lookUp func() error) (directory, error) {
	if app.APIChosen {
		return c, nil
	}
	me, err := whoAmI(ctx, c)
	// etcd lacks the route, and the command itself reports a wrong password.
	if err != nil && !isRefusal(err) {
		return nil, err
	}
	if me.ClusterKey && !me.Enabled || me.GuardedBy != "" && lookUp != nil && statusOf(lookUp()) == http.StatusNotFound {
		otherapi.Switched(ctx)
		return v3Directory{client: c, namesOnly: !app.JSON()}, nil
	}
	return c, nil
}

// inDirectory adapts a command to cli.App.PlainRun and ChangeRun.
func inDirectory(app *cli.App, run func(context.Context, directory, []string) error) func(context.Context, *client.Client, []string) error {
	return func(ctx context.Context, c *client.Client, args []string) error {
		d, err := directoryOf(ctx, app, c, nil)
		if err != nil {
			return err
		}
		return run(ctx, d, args)
	}
}

func isV2(d directory) bool {
	_, ok := d.(*client.Client)
	return ok
}

// isRefusal reports whether the server lacks what was asked for, or hides it from the caller.
func isRefusal(err error) bool {
	return slices.Contains([]int{http.StatusNotFound, http.StatusUnauthorized, http.StatusForbidden}, statusOf(err))
}

// statusOf returns the HTTP status of an error, or 0.
func statusOf(err error) int {
	if response, ok := errors.AsType[*client.Error](err); ok {
		return response.Status
	}
	return 0
}

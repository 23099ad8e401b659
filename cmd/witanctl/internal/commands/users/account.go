package users

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/witan-kv/witan/cmd/witanctl/internal/account"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/openapi/client"
)

// addAccount is "user add" with --read or --readwrite.
func (u userCommands) addAccount(ctx context.Context, arg string, grants *account.Grants) error {
	c, err := u.Client(ctx)
	if err != nil {
		return err
	}
	// While v3's users guard the keys, a v2 user is of use only to a script that has begun to prepare v2's, with root.
	d, err := directoryOf(ctx, u.App, c, func() error { _, err := c.User(ctx, "root"); return err })
	if err != nil {
		return err
	}
	name, password, given := strings.Cut(arg, ":")
	if err := grants.Validate(name); err != nil {
		return err
	}
	for _, pattern := range grants.Patterns() {
		if canonical := canonicalPattern(pattern); pattern != canonical {
			return fmt.Errorf("the pattern %q matches no v2 key; write %s, or use 'witanctl v3 user add' for v3 keys", pattern, cli.ShellQuote(canonical))
		}
	}
	a, target := account.Account{Name: name, Grants: grants, Program: "witanctl"}, accounts{d, c}
	if !isV2(d) {
		a.Program = "witanctl v3"
	}
	if !given {
		if err := a.CheckNew(ctx, target); err != nil { // before anybody types a password in vain
			return err
		}
		if password, err = u.AskNewPassword(ctx, "New password: "); err != nil {
			return err
		}
	}
	if password == "" {
		return errors.New("the password is empty")
	}
	ctx, cancel := u.Bounded(ctx)
	defer cancel()
	if err := a.Create(ctx, target, password); err != nil {
		return err
	}
	if given {
		adviseOnColon(u.App, name, password)
	}
	adviseOnName(u.App, name)
	grants.Advise(u.App)
	if isV2(d) {
		defer otherapi.HintNewUser(ctx, u.App)
	}
	return u.Result(map[string]string{"user": name, "role": name}, "Role %s created\nUser %[1]s created", name)
}

// accounts makes a directory an account.Directory.
type accounts struct {
	directory
	client *client.Client
}

func (a accounts) Has(ctx context.Context, name string) (user, role bool, _ error) {
	users, err := a.Users(ctx)
	if err != nil {
		return false, false, err
	}
	roles, err := a.Roles(ctx)
	return hasUser(users, name), hasRole(roles, name), err
}

// GrantAccess first checks that nobody has the new role. v2 lets a user hold a role that does not exist, and lists it
// only once it does.
func (a accounts) GrantAccess(ctx context.Context, role string, access client.Access) error {
	users, err := a.Users(ctx)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(users, func(user client.User) bool { return hasRole(user.Roles, role) }); i >= 0 {
		return fmt.Errorf("the user %s holds a role named %s, and would gain these permissions; "+
			"revoke it with 'witanctl user revoke', or choose another name", users[i].Name, role)
	}
	return a.directory.GrantAccess(ctx, role, access)
}

// AddUser does not use SetUser, which would replace the password of a user that somebody has just created.
func (a accounts) AddUser(ctx context.Context, name, password string) error {
	if v3, ok := a.directory.(v3Directory); ok {
		if err := v3.call(ctx, "user/add", fields{"name": name, "password": password}, nil); err != nil {
			return err
		}
		return v3.GrantRoles(ctx, name, name)
	}
	if !utf8.ValidString(password) { // JSON would change it
		return errors.New("the password is not UTF-8; convert it, for example with iconv")
	}
	request := fields{"user": name, "password": password, "roles": []string{name}} // with roles, v2 only creates
	return a.client.Call(ctx, http.MethodPut, "/v2/auth/users/"+url.PathEscape(name), request, nil)
}

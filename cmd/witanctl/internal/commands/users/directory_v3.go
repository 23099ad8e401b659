package users

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/openapi/client"
)

// v3Directory manages v3's users and roles in v2's terms, through v3's JSON API.
type v3Directory struct {
	client    *client.Client
	namesOnly bool // Users and Roles save the request for each entry's details
}

// fields is the body of a request.
type fields map[string]any

func (d v3Directory) call(ctx context.Context, method string, request fields, response any) error {
	for name, value := range request {
		if text, ok := value.(string); ok && !utf8.ValidString(text) { // JSON would change it
			return fmt.Errorf("the %s is not UTF-8; convert it, for example with iconv", name)
		}
	}
	return d.client.Call(ctx, http.MethodPost, "/v3/auth/"+method, request, response)
}

func (d v3Directory) SetAuthEnabled(ctx context.Context, enabled bool) error {
	if enabled {
		return d.call(ctx, "enable", fields{}, nil)
	}
	return d.call(ctx, "disable", fields{}, nil)
}

func (d v3Directory) Users(ctx context.Context) (users []client.User, err error) {
	var list struct{ Users []string }
	err = d.call(ctx, "user/list", fields{}, &list)
	for _, name := range list.Users {
		user := client.User{Name: name}
		if err == nil && !d.namesOnly {
			user, err = d.User(ctx, name)
		}
		users = append(users, user)
	}
	return users, err
}

func (d v3Directory) User(ctx context.Context, name string) (client.User, error) {
	roles, err := d.rolesIn(ctx, "user/get", fields{"name": name})
	return client.User{Name: name, Roles: roles}, err
}

func (d v3Directory) SetUser(ctx context.Context, name, password string) error {
	if password == "" {
		return errors.New("the password is empty")
	}
	request := fields{"name": name, "password": password}
	err := d.call(ctx, "user/add", request, nil)
	if response, ok := errors.AsType[*client.Error](err); ok && response.Message == rpctypes.ErrUserAlreadyExist.Error() {
		return d.call(ctx, "user/changepw", request, nil)
	}
	return err
}

func (d v3Directory) RemoveUser(ctx context.Context, name string) error {
	return d.call(ctx, "user/delete", fields{"name": name}, nil)
}

func (d v3Directory) GrantRoles(ctx context.Context, user string, roles ...string) error {
	return changeEach("role", roles, func(role string) error { return d.call(ctx, "user/grant", fields{"user": user, "role": role}, nil) })
}

func (d v3Directory) RevokeRoles(ctx context.Context, user string, roles ...string) error {
	return changeEach("role", roles, func(role string) error { return d.call(ctx, "user/revoke", fields{"name": user, "role": role}, nil) })
}

// changeEach tries all names of a kind, so that the error lists exactly those that are not changed.
func changeEach(kind string, names []string, change func(name string) error) (failed error) {
	for _, name := range names {
		if err := change(name); err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s %q: %w", kind, name, err))
		}
	}
	return failed
}

func (d v3Directory) Roles(ctx context.Context) ([]client.Role, error) {
	return d.rolesIn(ctx, "role/list", fields{})
}

// rolesIn returns the roles that the response to a request names.
func (d v3Directory) rolesIn(ctx context.Context, method string, request fields) (roles []client.Role, err error) {
	var list struct{ Roles []string }
	err = d.call(ctx, method, request, &list)
	for _, name := range list.Roles {
		role := client.Role{Name: name}
		if err == nil && !d.namesOnly {
			role, err = d.Role(ctx, name)
		}
		roles = append(roles, role)
	}
	return roles, err
}

func (d v3Directory) Role(ctx context.Context, name string) (client.Role, error) {
	role := client.Role{Name: name}
	if name == "root" { // it need not exist, and has no permissions of its own
		role.Permissions.KV = client.Access{Read: []string{"*"}, Write: []string{"*"}}
		return role, nil
	}
	granted, err := d.permissionsOf(ctx, name)
	for _, p := range granted {
		if p.reads() {
			role.Permissions.KV.Read = append(role.Permissions.KV.Read, p.pattern())
		}
		if p.writes() {
			role.Permissions.KV.Write = append(role.Permissions.KV.Write, p.pattern())
		}
	}
	return role, err
}

func (d v3Directory) AddRole(ctx context.Context, name string) error {
	return d.call(ctx, "role/add", fields{"name": name}, nil)
}

func (d v3Directory) RemoveRole(ctx context.Context, name string) error {
	return d.call(ctx, "role/delete", fields{"role": name}, nil)
}

func (d v3Directory) GrantAccess(ctx context.Context, role string, access client.Access) error {
	return d.setAccess(ctx, role, access, true)
}

func (d v3Directory) RevokeAccess(ctx context.Context, role string, access client.Access) error {
	return d.setAccess(ctx, role, access, false)
}

// setAccess changes the rights for each pattern of access.
func (d v3Directory) setAccess(ctx context.Context, role string, access client.Access, allowed bool) error {
	granted, err := d.permissionsOf(ctx, role)
	if err != nil {
		return err
	}
	return changeEach("path", patternsOf(access), func(pattern string) error {
		return d.setPattern(ctx, role, granted, pattern, access, allowed)
	})
}

// setPattern is setAccess for one pattern. v3 has one permission for each range, which a grant replaces, so the right
// that access does not name is carried over from granted.
func (d v3Directory) setPattern(ctx context.Context, role string, granted []permission, pattern string, access client.Access, allowed bool) error {
	p := permissionOf(pattern)
	var reads, writes bool
	if i := slices.IndexFunc(granted, p.sameRange); i >= 0 {
		reads, writes = granted[i].reads(), granted[i].writes()
	}
	if slices.Contains(access.Read, pattern) {
		reads = allowed
	}
	if slices.Contains(access.Write, pattern) {
		writes = allowed
	}
	switch {
	case reads && writes:
		p.Type = "READWRITE"
	case writes:
		p.Type = "WRITE"
	case !reads:
		return d.call(ctx, "role/revoke", fields{"role": role, "key": p.Key, "range_end": p.End}, nil)
	}
	return d.call(ctx, "role/grant", fields{"name": role, "perm": p}, nil)
}

func (d v3Directory) permissionsOf(ctx context.Context, role string) ([]permission, error) {
	var response struct{ Perm []permission }
	err := d.call(ctx, "role/get", fields{"role": role}, &response)
	return response.Perm, err
}

// permission is authpb.Permission as JSON.
type permission struct {
	Type string `json:"permType,omitempty"` // READ by default
	Key  []byte `json:"key"`
	End  []byte `json:"range_end,omitempty"`
}

// permissionOf returns the permission to read the keys of a pattern.
func permissionOf(pattern string) (p permission) {
	p.Key, p.End = keyrange.PatternRequest(pattern)
	return p
}

func (p permission) reads() bool  { return p.Type != "WRITE" }
func (p permission) writes() bool { return strings.HasSuffix(p.Type, "WRITE") }

func (p permission) sameRange(other permission) bool {
	return bytes.Equal(p.Key, other.Key) && bytes.Equal(p.End, other.End)
}

func (p permission) pattern() string { return keyrange.Pattern(p.Key, p.End) }

package users

import (
	"context"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/openapi/client"
)

// The server accepts changes that do not do what they seem to, as etcd does, and scripts rely on
// that. So these functions only warn, on standard error. One whose request fails says nothing.

func warnf(app *cli.App, format string, args ...any) { app.Warnf("Warning: "+format, args...) }

func hasUser(users []client.User, name string) bool {
	return slices.ContainsFunc(users, func(user client.User) bool { return user.Name == name })
}

func hasRole(roles []client.Role, name string) bool {
	return slices.ContainsFunc(roles, func(role client.Role) bool { return role.Name == name })
}

// adviseOnColon warns of an argument USER:PASSWORD that could be split elsewhere.
func adviseOnColon(app *cli.App, name, password string) {
	if strings.Contains(password, ":") {
		warnf(app, "a name ends at the first colon, so the user is %q and the rest is the password", name)
	}
}

func adviseOnName(app *cli.App, name string) {
	if strings.TrimSpace(name) != name {
		warnf(app, "the name %q begins or ends with white space", name)
	}
}

// adviseOnRoles warns of granted roles that do not exist.
func adviseOnRoles(ctx context.Context, app *cli.App, d directory, granted []string) {
	roles, err := d.Roles(ctx)
	for _, name := range granted {
		if err == nil && !hasRole(roles, name) {
			otherapi.Found(ctx, false)
			warnf(app, "the role %q does not exist, so it allows nothing until it is created", name)
		}
	}
}

// holdersOf returns the users that have a role.
func holdersOf(ctx context.Context, d directory, role string) (names []string) {
	users, _ := d.Users(ctx)
	for _, user := range users {
		if hasRole(user.Roles, role) {
			names = append(names, user.Name)
		}
	}
	return names
}

// adviseOnRevocation warns of what a role did not have before, and of what it keeps by another pattern.
func adviseOnRevocation(app *cli.App, before client.Role, revoked client.Access) {
	advise := func(right string, had, revoked []string) {
		for _, pattern := range revoked {
			if !slices.Contains(had, pattern) {
				warnf(app, "the role %s had no %s permission %q", before.Name, right, pattern)
			}
			for _, other := range had {
				if prefix, wildcard := strings.CutSuffix(other, "*"); wildcard && !slices.Contains(revoked, other) && strings.HasPrefix(pattern, prefix) {
					warnf(app, "the role %s may still %s %q, by its pattern %q", before.Name, right, pattern, other)
				}
			}
		}
	}
	advise("read", before.Permissions.KV.Read, revoked.Read)
	advise("write", before.Permissions.KV.Write, revoked.Write)
}

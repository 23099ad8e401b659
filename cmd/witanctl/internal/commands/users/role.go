package users

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/account"
	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/otherapi"
	"github.com/witan-kv/witan/openapi/client"
)

type roleCommands struct{ *cli.App }

func roleCommand(app *cli.App) *cobra.Command {
	r, one := roleCommands{app}, cli.PlainArgs(1, needRole)
	cmd := &cobra.Command{Use: "role", Short: "Manage roles and their permissions"}
	cmd.AddCommand(&cobra.Command{
		Use: "add ROLE", Short: "Create a role without permissions", Example: "  witanctl -u root role add app",
		PreRunE: one, RunE: app.ChangeRun(inDirectory(app, r.add)),
	}, &cobra.Command{
		Use: "list", Short: "List the roles", Example: "  witanctl -u root role list",
		PreRunE: cli.PlainArgs(0, needNothing), RunE: app.PlainRun(inDirectory(app, r.list)),
	}, &cobra.Command{
		Use: "get ROLE", Short: "Show the permissions of a role", Example: "  witanctl -u root role get guest",
		PreRunE: one, RunE: app.PlainRun(inDirectory(app, r.get)),
	}, &cobra.Command{
		Use: "remove ROLE", Short: "Remove a role", Example: "  witanctl -u root role remove app",
		PreRunE: one, RunE: app.ChangeRun(inDirectory(app, r.remove)),
	},
		r.changeCommand("grant", "Grant a permission to a role", r.grant),
		r.changeCommand("revoke", "Revoke a permission from a role", r.revoke))
	return cmd
}

func (r roleCommands) add(ctx context.Context, d directory, args []string) error {
	if _, err := d.Role(ctx, args[0]); err == nil {
		err = cli.Plainf("Role %s already exists", args[0])
		if args[0] == "root" && r.IsEtcdctl() && !r.APIChosen { // only v3 needs this line
			return cli.WithHint(err, "v2 is used; "+otherapi.SetVariable)
		}
		return err
	}
	if err := d.AddRole(ctx, args[0]); err != nil {
		return err
	}
	adviseOnName(r.App, args[0])
	if isV2(d) {
		defer otherapi.HintNewRole(ctx, r.App)
	} else if args[0] == "guest" {
		warnf(r.App, "this cluster has no guests, so the role opens nothing to clients without credentials")
	}
	return r.Result(map[string]string{"role": args[0]}, "Role %s created", args[0])
}

func (r roleCommands) list(ctx context.Context, d directory, _ []string) error {
	roles, err := d.Roles(ctx)
	otherapi.Found(ctx, err != nil || len(roles) > 1) // root is always there
	if err == nil && r.JSON() {
		return r.PrintJSON(roles)
	}
	for _, role := range roles {
		fmt.Fprintln(r.Stdout, r.Name(role.Name))
	}
	return err
}

func (r roleCommands) get(ctx context.Context, d directory, args []string) error {
	role, err := d.Role(ctx, args[0])
	if err != nil {
		return err
	}
	return r.Result(role, "Role: %s\n%s", role.Name, formatPermissions(role.Permissions))
}

func formatPermissions(p client.Permissions) string {
	list := func(title string, patterns []string) string {
		return strings.Join(append([]string{title}, patterns...), "\n\t")
	}
	return list("KV Read:", p.KV.Read) + "\n" + list("KV Write:", p.KV.Write)
}

func (r roleCommands) remove(ctx context.Context, d directory, args []string) error {
	holders := holdersOf(ctx, d, args[0])
	if err := d.RemoveRole(ctx, args[0]); err != nil {
		return err
	}
	if len(holders) > 0 && isV2(d) { // v3 takes the role from its users
		warnf(r.App, "a new role %s would apply to %s again; 'witanctl user revoke' prevents that", args[0], strings.Join(holders, ", "))
	}
	return r.Result(map[string]string{"role": args[0]}, "Role %s removed", args[0])
}

func (r roleCommands) grant(ctx context.Context, d directory, role string, access client.Access) error {
	err := d.GrantAccess(ctx, role, access)
	if err != nil {
		return err
	}
	for _, pattern := range patternsOf(access) {
		account.AdviseOnPattern(r.App, "--path", pattern)
	}
	if role == "guest" && isV2(d) && otherapi.V2GuardsV3(ctx, r.App) {
		warnf(r.App, "this also opens the matching v3 keys to clients without credentials")
	}
	return nil
}

// patternsOf returns each pattern of access once.
func patternsOf(access client.Access) []string {
	return distinct(slices.Concat(access.Read, access.Write))
}

func distinct(patterns []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(patterns)))
}

func (r roleCommands) revoke(ctx context.Context, d directory, role string, access client.Access) error {
	before, unknown := d.Role(ctx, role)
	err := d.RevokeAccess(ctx, role, access)
	if unknown == nil && role != "root" {
		adviseOnRevocation(r.App, before, access)
	}
	return err
}

func (r roleCommands) changeCommand(verb, short string, change func(context.Context, directory, string, client.Access) error) *cobra.Command {
	var f accessFlags
	cmd := &cobra.Command{
		Use:     verb + " ROLE --path PATTERN --read|--write|--readwrite",
		Short:   short,
		Example: "  witanctl -u root role " + verb + " app --path '/app/*' --readwrite",
		PreRunE: cli.PlainArgs(1, needRole),
		RunE: r.ChangeRun(func(ctx context.Context, c *client.Client, args []string) error {
			d, err := directoryOf(ctx, r.App, c, func() error { _, err := c.Role(ctx, args[0]); return err })
			if err != nil {
				return err
			}
			access, err := f.access()
			if err != nil {
				return err
			}
			if err := change(ctx, d, args[0], access); err != nil {
				return err
			}
			return r.Result(map[string]string{"role": args[0]}, "Role %s updated", args[0])
		}),
	}
	cmd.Flags().StringArrayVar(&f.paths, "path", nil, "`pattern`: a key, or a prefix followed by *; may be repeated")
	cmd.Flags().BoolVar(&f.read, "read", false, "the permission to read and watch")
	cmd.Flags().BoolVar(&f.write, "write", false, "the permission to write and remove")
	cmd.Flags().BoolVar(&f.both, "readwrite", false, "both permissions")
	cmd.Flags().BoolVar(&f.both, "rw", false, "short for --readwrite")
	return cmd
}

// canonicalPattern spells a pattern as v2 spells its keys.
func canonicalPattern(pattern string) string {
	canonical := client.CleanKey(pattern)
	if strings.HasSuffix(pattern, "/") && canonical != "/" {
		canonical += "/"
	}
	return canonical
}

type accessFlags struct {
	paths             []string
	read, write, both bool
}

func (f accessFlags) access() (client.Access, error) {
	patterns := distinct(f.paths)
	if len(patterns) == 0 || slices.Contains(patterns, "") {
		return client.Access{}, cli.Plainf("No path specified; please use `--path`")
	}
	for _, pattern := range patterns {
		if canonical := canonicalPattern(pattern); pattern != canonical {
			return client.Access{}, cli.Plainf("Not canonical path; please use `--path=%s`", canonical)
		}
	}
	switch {
	case f.read && !f.write && !f.both:
		return client.Access{Read: patterns}, nil
	case f.write && !f.read && !f.both:
		return client.Access{Write: patterns}, nil
	case f.both && !f.read && !f.write:
		return client.Access{Read: patterns, Write: patterns}, nil
	}
	return client.Access{}, cli.Plainf("Please specify exactly one of --read, --write or --readwrite")
}

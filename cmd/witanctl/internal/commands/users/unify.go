package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/loneauth"
	"github.com/witan-kv/witan/openapi/client"
)

const unifiedPath = "/v2/auth/unified"

// setting is the response of unifiedPath. The server has quoted the keys that are not printable.
type setting struct {
	Unified         bool     `json:"unified"`
	AuthEnabled     []string `json:"authEnabled"`
	Unprotected     string   `json:"unprotected,omitempty"`
	Users           []gain   `json:"users"`
	Roles           []gain   `json:"roles"`
	Guest           *gain    `json:"guest,omitempty"`
	ServiceKeys     []string `json:"serviceKeys"`
	ServiceKeyCount int      `json:"serviceKeyCount"`
}

type gain struct {
	Name  string   `json:"name"`
	Read  []string `json:"read"`
	Write []string `json:"write"`
}

func unifyCommand(app *cli.App) *cobra.Command {
	var apply, off bool
	cmd := &cobra.Command{
		Use:   "unify",
		Short: "Share users and services between the v2 and v3 APIs",
		Long: `Show whether the cluster is unified, and what that setting affects. Nothing
changes unless you pass --apply.

In a unified cluster, v3 keys below /services/ are published as service instances.
In addition, if only one API has authentication enabled, its users and roles
control access to the keys of both APIs. New clusters are unified. A cluster
upgraded from a release without this setting is not, until you run this command
with --apply.

If authentication is enabled, you must authenticate as root. If each API has its
own authentication enabled, use the v2 root user.`,
		Example: "  witanctl -u root unify\n  witanctl -u root unify --apply\n  witanctl -u root unify --off --apply",
		Args:    cobra.NoArgs,
		RunE: app.ChangeRun(func(ctx context.Context, c *client.Client, _ []string) error {
			var s setting
			if err := c.Call(ctx, http.MethodGet, unifiedPath, nil, &s); errors.Is(err, client.ErrNeedsWitan) {
				return errors.New("this endpoint has no such setting: it is etcd, or an earlier release of witan; upgrade all members first")
			} else if err != nil {
				return err
			}
			method, flags := http.MethodPut, "--apply"
			if off {
				method, flags = http.MethodDelete, "--off --apply"
			}
			changes := s.Unified == off
			if apply { // also if it seems to change nothing: the last attempt may not have been answered
				if err := c.Call(ctx, method, unifiedPath, nil, nil); err != nil {
					return err
				}
				s.Unified = !off
			}
			text := s.describe(off, changes && !apply)
			if changes && !apply {
				text += "\nNothing was changed. To change it, run this command with " + flags + "."
			}
			return app.Result(s, "%s", text)
		}),
	}
	cmd.Flags().BoolVar(&apply, "apply", false, "make the change")
	cmd.Flags().BoolVar(&off, "off", false, "turn the setting off instead of on")
	return cli.BothAPIs(cmd)
}

// describe words the setting and what depends on it, as a fact or as a preview of the change.
func (s *setting) describe(off, preview bool) string {
	have, published := "have", "are published"
	switch {
	case preview && off:
		have, published = "would lose", "would no longer be published"
	case preview:
		have, published = "would gain", "would be published"
	case off:
		have, published = "do not have", "are not published"
	}
	lines := []string{"Unified: " + map[bool]string{true: "on", false: "off"}[s.Unified]}
	switch len(s.AuthEnabled) {
	case 0:
		lines = append(lines, "Authentication is off in both APIs, so everybody has all keys either way.")
	case 1:
		lines = append(lines, s.describeGains(have, !off)...)
	default:
		lines = append(lines, "Authentication is on in both APIs, so each keeps its own users either way.")
	}
	if s.Unprotected == "v2" || len(s.AuthEnabled) == 2 {
		lines = append(lines, "While the cluster is unified and keeps services in v3, v2's keys that can be written without a user are not published as services.")
	}
	switch {
	case s.ServiceKeyCount == 0:
		return strings.Join(append(lines, "v3 has no keys below /services/."), "\n")
	case s.Unprotected == "v3":
		published += " as services if they have a lease or an address, unless the cluster keeps services in v2"
	default:
		published += " as services if they have a lease or an address, to callers who may read them"
	}
	lines = append(lines, "These keys of v3 "+published+":")
	for _, key := range s.ServiceKeys {
		lines = append(lines, "  "+key)
	}
	if more := s.ServiceKeyCount - len(s.ServiceKeys); more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	}
	return strings.Join(lines, "\n")
}

func (s *setting) describeGains(have string, warn bool) []string {
	api, other := s.AuthEnabled[0], loneauth.Other(s.AuthEnabled[0])
	lines := []string{fmt.Sprintf("Authentication is on in %s only. Its users and roles %s these keys of %s:", api, have, other)}
	for _, g := range s.Users {
		lines = append(lines, g.describe("user "+strconv.Quote(g.Name)))
	}
	for _, g := range s.Roles {
		lines = append(lines, g.describe("role "+strconv.Quote(g.Name)))
	}
	guest := cmp.Or(s.Guest, &gain{})
	lines = append(lines, guest.describe("callers without credentials"))
	if all := slices.Concat(guest.Read, guest.Write); warn && (slices.Contains(all, "/*") || slices.Contains(all, "*")) {
		lines = append(lines, "Warning: "+loneauth.OpenGuest(other))
	}
	if s.Unprotected != "" {
		lines = append(lines, fmt.Sprintf("This member runs with --unprotected-api=%s, so there everybody has all keys of %[1]s either way.", other))
	}
	return lines
}

func (g *gain) describe(who string) string {
	list := func(keys []string) string { return cmp.Or(strings.Join(keys, " "), "none") }
	return fmt.Sprintf("  %s: read %s, write %s", who, list(g.Read), list(g.Write))
}

package status

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// probeKey is a key that does not exist. A guest hears that only from an API whose keys are open.
const probeKey = "/keys/_witanctl-doctor"

// access is what a client without a user finds.
type access struct {
	guest  *client.Identity // in v2; nil if it is unknown
	v3Auth bool
	// While only one API has auth enabled, these members leave the keys of the other open, or refuse them.
	open, locked []*member
}

// withoutAuth returns the API that has auth disabled, and the other that has it enabled; or "" for both.
func (a access) withoutAuth() (api, other string) {
	switch {
	case a.guest == nil || a.guest.Enabled == a.v3Auth:
		return "", ""
	case a.v3Auth:
		return "v2", "v3"
	}
	return "v3", "v2"
}

// probeAccess asks the members as a guest. It writes nothing.
func probeAccess(ctx context.Context, c *cli.Cluster, members []*member) (a access) {
	c = c.AsGuest()
	withV3 := slices.DeleteFunc(slices.Clone(members), func(m *member) bool { return m.flat() == nil })
	askAny(members, &a.guest, func(m *member) (cli.Answer, error) { return c.Probe(ctx, m.Endpoint, "/v2/auth/whoami") })
	var status struct{ Enabled bool }
	if !askAny(withV3, &status, func(m *member) (cli.Answer, error) { return c.ProbeByPost(ctx, m.Endpoint, "/v3/auth/status") }) {
		if len(withV3) > 0 && a.guest != nil && !a.guest.Enabled {
			a.guest = nil // so nothing says that authentication is off
		}
		return a
	}
	a.v3Auth = status.Enabled
	api, _ := a.withoutAuth()
	if api == "" {
		return a
	}
	for _, m := range withV3 {
		switch answer, _ := c.Probe(ctx, m.Endpoint, "/"+api+probeKey); answer.Status {
		case http.StatusOK, http.StatusNotFound:
			a.open = append(a.open, m)
		case http.StatusUnauthorized, http.StatusForbidden:
			a.locked = append(a.locked, m)
		}
	}
	return a
}

// askAny decodes the first good answer of a member, and reports whether there was one.
func askAny(members []*member, into any, ask func(*member) (cli.Answer, error)) bool {
	return slices.ContainsFunc(members, func(m *member) bool {
		if m.metrics == nil {
			return false
		}
		answer, err := ask(m)
		return err == nil && answer.Status == http.StatusOK && json.Unmarshal(answer.Body, into) == nil
	})
}

// checkLoneAuth says what becomes of the keys of one API while only the other has auth enabled.
func (f *findings) checkLoneAuth(a access) {
	api, other := a.withoutAuth()
	what := fmt.Sprintf("authentication is on in %s only, and ", other)
	enable := map[string]string{"v2": "witanctl help auth enable", "v3": "witanctl v3 help auth enable"}[api]
	switch {
	case len(a.open) > 0 && len(a.locked) > 0:
		f.add(warning, what+fmt.Sprintf("the keys of %s are open to everybody at %s but refused at %s", api, labels(a.open), labels(a.locked)),
			"Give all members the same --unprotected-api, or none.")
	case len(a.open) > 0:
		f.add(warning, what+fmt.Sprintf("everybody may read and write the keys of %s", api),
			fmt.Sprintf("That is what --unprotected-api=%s does. To protect them: %s", api, enable))
	case len(a.locked) > 0:
		severity, keys := note, "the keys of "+api+" are"
		if stored := a.locked[0].flat().Keys; api == "v3" && stored > 0 {
			severity, keys = warning, fmt.Sprintf("the keys of v3, which has %d, are", stored)
		}
		f.add(severity, what+keys+" refused to everybody",
			fmt.Sprintf("To use them, open them with --unprotected-api=%s on all members, or give %[1]s users too: %s", api, enable))
	}
}

func labels(members []*member) string {
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = m.label()
	}
	return strings.Join(names, ", ")
}

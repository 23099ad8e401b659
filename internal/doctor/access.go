package doctor

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/loneauth"
	"github.com/witan-kv/witan/internal/util/shell"
)

// caller is the response of /v2/auth/whoami.
type caller struct {
	Enabled     bool
	User        string
	Permissions struct {
		KV struct{ Read, Write []string }
	}
}

// authStatus is the part of /v3/auth/whoami that counts here.
type authStatus struct {
	Enabled     bool
	Permissions struct{ Read, Write []struct{} }
}

// access is what a client without a user finds.
type access struct {
	guest *caller // in v2; nil if it is unknown
	v3    authStatus
	// While only one API has auth enabled, these members leave the keys of the other open, reject them, or guard them by its users.
	open, locked, guarded []*Member
}

// withoutAuth returns the API that has auth disabled while the other has it enabled, or "".
func (a access) withoutAuth() (api string) {
	if a.guest == nil {
		return ""
	}
	return loneauth.Without(a.guest.Enabled, a.v3.Enabled)
}

// probeAccess asks the members as a guest. It writes nothing.
func probeAccess(ctx context.Context, asker Asker, members []*Member) (a access) {
	withV3 := slices.DeleteFunc(slices.Clone(members), func(m *Member) bool { return m.v3() == nil })
	askAny(ctx, asker, members, whoAmI, &a.guest)
	if !askAny(ctx, asker, withV3, v3WhoAmI, &a.v3) {
		if len(withV3) > 0 && a.guest != nil && !a.guest.Enabled {
			a.guest = nil // so nothing says that authentication is off
		}
		return a
	}
	api := a.withoutAuth()
	if api == "" {
		return a
	}
	for _, m := range withV3 {
		var who struct{ GuardedBy string }
		if askAny(ctx, asker, []*Member{m}, map[string]Question{"v2": whoAmI, "v3": v3WhoAmI}[api], &who) && who.GuardedBy != "" {
			a.guarded = append(a.guarded, m)
			continue
		}
		switch resp, _ := asker.Ask(ctx, m.Endpoint, missingKey(api)); resp.Status {
		case http.StatusOK, http.StatusNotFound:
			a.open = append(a.open, m)
		case http.StatusUnauthorized, http.StatusForbidden:
			a.locked = append(a.locked, m)
		}
	}
	return a
}

// askAny decodes the first good response of a member, and reports whether there was one.
func askAny(ctx context.Context, asker Asker, members []*Member, q Question, into any) bool {
	return slices.ContainsFunc(members, func(m *Member) bool {
		if m.metrics == nil {
			return false
		}
		resp, err := asker.Ask(ctx, m.Endpoint, q)
		return err == nil && resp.decode(into)
	})
}

// checkLoneAuth says what becomes of the keys of one API while only the other has auth enabled.
func (f *Findings) checkLoneAuth(a access) {
	api := a.withoutAuth()
	what := fmt.Sprintf("authentication is on in %s only, and ", loneauth.Other(api))
	switch {
	case len(a.open) > 0 && len(a.locked)+len(a.guarded) > 0:
		f.add(Warning, what+fmt.Sprintf("the keys of %s are open to everybody at %s but refused at %s", api, labels(a.open), labels(slices.Concat(a.locked, a.guarded))),
			"Set --unprotected-api to the same value on all members, or remove it from all of them.")
	case len(a.open) > 0:
		f.add(Warning, what+fmt.Sprintf("everybody may read and write the keys of %s", api),
			fmt.Sprintf("The keys are open because of --unprotected-api=%s. To protect them, remove the flag and use witanctl unify to share users between the APIs, or %s.", api, loneauth.Enable(api)))
	case len(a.locked) > 0:
		keys := "the keys of " + api + " are"
		if stored := a.locked[0].v3().Keys; api == "v3" && stored > 0 {
			keys = fmt.Sprintf("the keys of v3, which has %d, are", stored)
		}
		f.add(Warning, what+keys+" refused to everybody", "To use them, "+loneauth.Cure(api)+".")
	}
}

// checkRefusingDNS finds the name servers that may read no service.
func (f *Findings) checkRefusingDNS(members []*Member, a access, gateways map[string]string) {
	locked := a.withoutAuth() == "v2" && len(a.locked) > 0
	refuses := func(metrics string) bool { return strings.Contains("\n"+metrics, "\nwitan_dns_refusing 1\n") }
	var servers []string
	for _, m := range members {
		if refuses(m.metricsText) {
			servers = append(servers, m.label())
		}
	}
	for _, endpoint := range slices.Sorted(maps.Keys(gateways)) {
		if refuses(gateways[endpoint]) {
			servers = append(servers, "the gateway "+endpoint)
		}
	}
	switch what := "DNS refuses every query at " + strings.Join(servers, ", "); {
	case len(servers) == 0:
	case locked:
		f.add(Problem, what+": the services are keys of v2, and authentication is on in v3 only",
			"Run witanctl unify or enable authentication in v2 too, and then set --dns-user (see docs/dns.md). Alternatively, open the v2 keys to everybody by starting the members with --unprotected-api=v2.")
	default:
		f.add(Problem, what+": its user, or the guest, may read no service",
			"Set --dns-user to a user who can read every key below /services/. A gateway also needs that user's password. See docs/dns.md.")
	}
}

// WithRejectedLogin adds that the cluster does not accept the caller's password. f is not changed.
func (f Findings) WithRejectedLogin(ctx context.Context, asker Asker, user string, members []*Member) Findings {
	as := "-u root"
	if hasClusterKey(members) {
		as = "--cluster-key FILE"
	}
	passwd := func(flags string) string { return "witanctl " + flags + " user passwd " + shell.Quote(user) }
	reset := "To set a new password: " + passwd(as)
	if a := probeAccess(ctx, asker, members); a.guest != nil && a.guest.Enabled && a.v3.Enabled {
		reset = "Each API has its own users. To set a new password for v3: " + passwd(as+" --api 3") + "; for v2: " + passwd(as+" --api 2")
		if hasClusterKey(members) {
			reset = "root.env is for v3. " + reset
		}
	}
	f = slices.Clone(f)
	f.add(Warning, fmt.Sprintf("the cluster rejects the user %q or its password, so only what needs no user was checked", user),
		"Correct --username and the password, or WITANCTL_USERNAME and WITANCTL_PASSWORD. "+reset)
	return f.sorted()
}

func labels(members []*Member) string {
	names := make([]string, len(members))
	for i, m := range members {
		names[i] = m.label()
	}
	return strings.Join(names, ", ")
}

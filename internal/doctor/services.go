package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/shell"
)

// maxNamed is how many entries or services get a finding of their own. One more counts the rest.
const maxNamed = 3

// WithServices adds the entries below /services that are not understood, what is down or drained, and the services that
// DNS cannot show in full. They stand apart from Diagnose because they depend on what the caller may read. f is not changed.
func (f Findings) WithServices(l service.Listing) Findings {
	f = slices.Clone(f)
	mistakes := slices.DeleteFunc(slices.Clone(l.Skipped), service.Skipped.IsSetting)
	if first := slices.IndexFunc(l.Skipped, service.Skipped.IsSetting); first >= 0 {
		f.add(Note, fmt.Sprintf("v3 keys without a lease or a plain address (%d) are left out of the services, such as %s",
			len(l.Skipped)-len(mistakes), shell.Printable(l.Skipped[first].Key)),
			`If these keys are settings, do nothing. If one is a service instance, attach a lease to it or set its value to {"address":"HOST:PORT"}. GET /v2/services lists these keys as "skipped".`)
	}
	if l.HidesV3() {
		f.add(Note, service.HiddenV3, `If you register instances in v3, see docs/v2-or-v3.md, "Services in v3".`)
	}
	skipped, rest := firstFew(mistakes)
	for _, s := range skipped {
		entry, advice := "entry", "Correct or delete the entry. docs/services.md describes the format."
		if s.API == service.V3 {
			entry = "v3 entry"
		}
		if s.API != "" && strings.TrimSuffix(s.Key, "/") == service.Dir {
			advice = `To learn which keys are published as services, see "When one API is open" in docs/v2-or-v3.md.`
		}
		f.add(Warning, fmt.Sprintf("the %s %s is left out of the services: %s", entry, shell.Printable(s.Key), shell.Printable(s.Explanation())), advice)
	}
	if rest > 0 {
		f.add(Warning, fmt.Sprintf("%d more entries below %s are left out of the services", rest, service.Dir), `GET /v2/services lists them as "skipped".`)
	}

	f.addDown(l)
	f.addEmpty(l)
	f.addDrains(l)

	// These are notes, because a cluster may not use DNS, and only a gateway may serve it.
	const advice = "If clients use DNS, register the service with a name and addresses that are valid in DNS. See docs/dns.md for the rules."
	var gaps []string
	for _, s := range l.Services {
		if gap := s.DNSGap(); gap != "" {
			gaps = append(gaps, gap)
		}
	}
	gaps, rest = firstFew(gaps)
	for _, gap := range gaps {
		f.add(Note, gap, advice)
	}
	if rest > 0 {
		f.add(Note, fmt.Sprintf("%d more services lack a name or an address in DNS", rest), advice)
	}
	return f.sorted()
}

// WithUnpublished adds that n keys of v3 would be instances in a unified cluster. f is not changed.
func (f Findings) WithUnpublished(n int) Findings {
	if f = slices.Clone(f); n > 0 {
		f.add(Note, fmt.Sprintf("the keys of v3 below %s/ (%d) are no instances, because the cluster is not unified", service.Dir, n),
			"To preview the effect of publishing these keys as service instances, run witanctl unify.")
	}
	return f
}

// firstFew returns the items that get a finding of their own, and the number of the others, which is never 1.
func firstFew[T any](all []T) (named []T, rest int) {
	if len(all) <= maxNamed+1 {
		return all, 0
	}
	return all[:maxNamed], len(all) - maxNamed
}

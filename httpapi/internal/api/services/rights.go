package services

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/keyrange"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// Rights say which keys are instances for one reader. The zero Rights show none.
//
// Invariant: while Policy protects the services, a key that needs no user is no instance. Otherwise
// anybody could draw the traffic of a service to an address of their own.
type Rights struct {
	v2      v2auth.Grant
	v3      v3auth.Grant // nothing unless unified
	unified bool

	// These are zero unless the services are protected.
	open     string       // the API that --unprotected-api opens, or ""
	guests   v2auth.Grant // what guests may do in v2, if they may write nothing in v3
	evidence evidence
}

// allRights returns the strict rights of a reader who may read every key.
func allRights(guard *access.Guard) Rights {
	return strictRights(guard, new(v2auth.Table).Grant(v2auth.Caller{}), v3auth.RootGrant()) // as with auth disabled
}

// strictRights returns the rights for protected services. Policy relaxes them.
func strictRights(guard *access.Guard, v2 v2auth.Grant, v3 v3auth.Grant) Rights {
	if !guard.Unified() {
		return Rights{v2: v2}
	}
	r := Rights{v2: v2, v3: v3, unified: true, open: guard.OpenAPI()}
	if guests := guard.LastKnownGrant(""); !guests.V3().WritesAny() {
		r.guests = guests.Grant
	}
	return r
}

// excludedAPI returns the API of which some keys are left out because anybody may write them, or "".
func (r Rights) excludedAPI() string {
	if r.open == "" && len(r.guestPatterns()) > 0 {
		return service.V2
	}
	return r.open
}

// exclusion returns the entry that stands for all keys of excludedAPI that are left out.
func (r Rights) exclusion() service.Skipped {
	s := service.Skipped{Key: service.Dir, Reason: service.OpenToGuests, API: service.V2, Cause: r.cause()}
	switch r.open {
	case service.V2:
		s.Reason = service.OpenV2
	case service.V3:
		s.Key, s.Reason, s.API = v3Root, service.OpenV3, service.V3
	}
	return s
}

// denied returns the rejection of a caller who may read no instance. A client of the open API learns why.
func (r Rights) denied() error {
	if r.open == "" {
		return access.Denied()
	}
	return apierror.New(apierror.Denied, access.Denied().Cause+": "+r.exclusion().Explanation())
}

// shows reports whether the v2 key k belongs to a service that may be read. A key above the services may be
// read by those who may read them all.
func (r Rights) shows(k store.Key) bool { return r.v2.Reads(serviceOf(k)).Below }

// unguarded reports whether the v2 key k is left out because guests may write it, or append it to its service.
func (r Rights) unguarded(k store.Key) bool {
	dir := r.guests.Writes(serviceOf(k))
	return k != root && (dir.Node || dir.Below || r.guests.Writes(k).Node)
}

func serviceOf(k store.Key) store.Key {
	for k.Depth() > root.Depth()+1 {
		k = k.Parent()
	}
	return k
}

// v3Ranges returns the parts of the v3 keys with a prefix that may be read.
func (r Rights) v3Ranges(prefix string) (parts []keyrange.Range) {
	all := keyrange.Prefix(prefix)
	if r.v3.Root() {
		return []keyrange.Range{all}
	}
	read, _ := r.v3.Ranges()
	for _, permitted := range read {
		if part := keyrange.Of(permitted.Key, permitted.RangeEnd); part.Overlaps(all) {
			if part.Start = max(part.Start, all.Start); part.End == "" || part.End > all.End {
				part.End = all.End
			}
			parts = append(parts, part)
		}
	}
	return parts
}

// showsV3 reports whether a v3 key with the prefix can be an instance.
func (r Rights) showsV3(prefix string) bool {
	return r.open != access.V3 && len(r.v3Ranges(prefix)) > 0
}

// showsV2 reports whether a v2 key can be an instance.
func (r Rights) showsV2() bool { return r.open != access.V2 && len(r.v2Prefixes()) > 0 }

// v2Prefixes returns the permissions of v2 that can show a service.
func (r Rights) v2Prefixes() (prefixes []string) {
	for _, pattern := range r.v2.Permissions().Read {
		if prefix, wildcard := strings.CutSuffix(pattern, "*"); wildcard && reachesServices(pattern) {
			prefixes = append(prefixes, prefix)
		}
	}
	return prefixes
}

// guestPatterns returns the patterns by which v2's keys are unguarded.
func (r Rights) guestPatterns() []string {
	return slices.DeleteFunc(slices.Clone(r.guests.Permissions().Write), func(pattern string) bool { return !reachesServices(pattern) })
}

// reachesServices reports whether a pattern of v2 can match a key below the services' directory.
func reachesServices(pattern string) bool {
	prefix, wildcard := strings.CutSuffix(pattern, "*")
	return wildcard && strings.HasPrefix(service.Dir, prefix) || strings.HasPrefix(prefix, v3Root)
}

// apis returns service.Listing.APIs.
func (r Rights) apis() []string {
	if !r.unified {
		return nil
	}
	apis := []string{}
	if len(r.guestPatterns()) == 0 {
		apis = append(apis, service.V2)
	}
	if r.showsV3(v3Root) {
		apis = append(apis, service.V3)
	}
	return apis
}

// digest stands for the rights, and is "" if they can show no service. Rights change without a new
// index, so a long poll compares this too.
func (r Rights) digest() string {
	if !r.showsV2() && !r.showsV3(v3Root) {
		return ""
	}
	digest := fnv.New64a()
	digest.Write([]byte(r.canonical()))
	return strconv.FormatUint(digest.Sum64(), 36)
}

// canonical returns a text that is equal for two rights only if they show the same keys.
func (r Rights) canonical() string {
	var text []byte
	for _, prefix := range r.v2Prefixes() {
		text = strconv.AppendQuote(text, prefix)
	}
	if r.unified {
		text = fmt.Appendf(text, "%q %q %q", r.open, r.guestPatterns(), r.v3Ranges(v3Root))
	}
	return string(text)
}

// view returns service.Listing.View: the digest, and the revision at which v3's keys were read if they
// count. A long poll gives it back, so the poll misses no change of v3 at any member.
func (r Rights) view(revision int64) string {
	if !r.showsV3(v3Root) {
		return r.digest()
	}
	return r.digest() + "." + strconv.FormatInt(revision, 36)
}

// parseView is the reverse of view. Other text is a digest that no rights have.
func parseView(view string) (digest string, revision int64) {
	digest, digits, _ := strings.Cut(view, ".")
	if n, err := strconv.ParseUint(digits, 36, 62); err == nil {
		return digest, int64(n)
	}
	return view, 0
}

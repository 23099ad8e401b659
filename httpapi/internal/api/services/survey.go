package services

import (
	"context"
	"slices"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// Survey returns what doctor judges, from the member's own copy: every key that is not understood, and every
// service with one instance of each API and service.HostKind, with those that are down or evade a drain.
// A client may see only what Readable leaves of it.
func Survey(ctx context.Context, p *Policy) (service.Listing, error) {
	return Read(ctx, p.source, Query{Rights: p.relax(ctx, allRights(p.guard)), Down: true, examples: true})
}

// Readable returns the instances and the skipped keys of l that a reader with r may see. It does not change l.
func Readable(r Rights, l service.Listing) (readable service.Listing) {
	reads := func(api, key string) bool {
		if api == service.V3 {
			return r.v3.Reads([]byte(key), nil)
		}
		return r.shows(store.ParseKey(key))
	}
	for _, s := range l.Services {
		showsEmpty := len(s.Instances) == 0 && r.shows(root.Child(s.Name))
		s.Instances = slices.DeleteFunc(slices.Clone(s.Instances), func(in service.Instance) bool { return !reads(in.API, v3Root+s.Name+"/"+in.ID) })
		if !r.shows(root.Child(s.Name)) {
			s.Down = nil
		}
		if len(s.Instances) > 0 || len(s.Down) > 0 || showsEmpty {
			readable.Services = append(readable.Services, s)
		}
	}
	if r.shows(drainedDir) {
		readable.Drains = l.Drains
	}
	readable.Skipped = slices.DeleteFunc(slices.Clone(l.Skipped), func(s service.Skipped) bool { return !reads(s.API, s.Key) })
	if i := slices.IndexFunc(readable.Skipped, service.Skipped.IsOpen); i >= 0 {
		readable.Skipped[i].Cause = r.cause()
	}
	return readable
}

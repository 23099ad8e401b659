package nameserver

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/witan-kv/witan/internal/service"
)

// zone has every name in the domain. One goroutine updates it, and needs mu only to write.
type zone struct {
	Config // that of the Server

	parts   map[string]*part // by label
	leftOut map[string]bool  // services with a name that DNS cannot hold

	mu     sync.RWMutex // queries hold it for the rest
	serial uint32       // the low bits of v2's index, so a change in v3 does not raise it

	// names are in lower case, and relative to domain, which is "". All ancestors of a name are
	// present, because NXDOMAIN denies everything below a name (RFC 8020).
	names map[string]sharedName

	// pointers has the absolute names of the services at each address, sorted.
	pointers map[netip.Addr][]string
}

// sharedName is a name that one or more parts have. They all give it equal records.
type sharedName struct {
	*records
	parts int
}

// newZone returns a zone without services. self is the address of the name server, if it has just one.
func newZone(c Config, self netip.Addr) *zone {
	z := &zone{Config: c, parts: map[string]*part{}, leftOut: map[string]bool{}, pointers: map[netip.Addr][]string{}}
	z.names = map[string]sharedName{"": {&records{}, 1}, servicesLabel: {&records{}, 1}, serverLabel: {&records{}, 1}}
	z.names[serverLabel].addHost(target{addr: self, weight: 1})
	return z
}

// lookup returns the records of a relative name in lower case, and whether the name exists.
func (z *zone) lookup(name string) (records, bool) {
	if r := z.names[name].records; r != nil {
		return *r, true
	}
	return records{}, false
}

// update makes the zone that of a snapshot, in one step for queries. It builds only the parts that differ,
// and reports whether leftOut has changed.
func (z *zone) update(s Snapshot) (leftOutChanged bool) {
	leftOut := z.leftOut
	if !s.Partial {
		leftOut = map[string]bool{}
	}
	labels := map[string][]service.Service{} // the services of each label that may differ
	for _, one := range s.Services {
		if service.HasDNSName(one.Name) {
			label := strings.ToLower(one.Name)
			all, seen := labels[label]
			if old := z.parts[label]; !seen && s.Partial && old != nil {
				all = slices.Clone(old.services)
			}
			labels[label] = withService(all, one)
		} else if has := len(one.Instances) > 0; has != leftOut[one.Name] {
			if leftOut[one.Name], leftOutChanged = true, true; !has {
				delete(leftOut, one.Name)
			}
		}
	}
	if !s.Partial {
		leftOutChanged, z.leftOut = !maps.Equal(leftOut, z.leftOut), leftOut
		for label := range z.parts {
			if _, stays := labels[label]; !stays {
				labels[label] = nil
			}
		}
	}
	var built []*part
	for label, all := range labels {
		if old := z.parts[label]; old == nil || !slices.EqualFunc(old.services, all, sameInDNS) {
			built = append(built, newPart(z.Domain, label, all))
		}
	}

	z.mu.Lock()
	defer z.mu.Unlock()
	z.serial = uint32(s.Index)
	for _, p := range built {
		if old := z.parts[p.label]; old != nil {
			z.remove(old)
		}
		if len(p.services) > 0 {
			z.insert(p)
		}
	}
	return leftOutChanged
}

// withService replaces or adds one in all, or removes it if it has no instances.
func withService(all []service.Service, one service.Service) []service.Service {
	all = slices.DeleteFunc(all, func(s service.Service) bool { return s.Name == one.Name })
	if len(one.Instances) > 0 {
		all = append(all, one)
	}
	return all
}

// sameInDNS reports whether two services have all in common that newPart looks at.
func sameInDNS(a, b service.Service) bool {
	return a.Name == b.Name && slices.EqualFunc(a.Instances, b.Instances, func(a, b service.Instance) bool {
		return a.Host == b.Host && a.Port == b.Port && a.Weight == b.Weight && slices.Equal(a.Tags, b.Tags)
	})
}

func (z *zone) insert(p *part) {
	z.parts[p.label] = p
	for _, n := range p.names {
		z.names[n.name] = sharedName{n.records, z.names[n.name].parts + 1}
	}
	for _, addr := range p.addrs {
		i, _ := slices.BinarySearch(z.pointers[addr], p.absolute)
		z.pointers[addr] = slices.Insert(z.pointers[addr], i, p.absolute)
	}
}

func (z *zone) remove(p *part) {
	delete(z.parts, p.label)
	for _, n := range p.names {
		shared := z.names[n.name]
		if shared.parts--; shared.parts > 0 {
			z.names[n.name] = shared
		} else {
			delete(z.names, n.name)
		}
	}
	for _, addr := range p.addrs {
		i, _ := slices.BinarySearch(z.pointers[addr], p.absolute)
		if z.pointers[addr] = slices.Delete(z.pointers[addr], i, i+1); len(z.pointers[addr]) == 0 {
			delete(z.pointers, addr)
		}
	}
}

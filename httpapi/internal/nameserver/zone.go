package nameserver

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/internal/service"
)

// The names directly below the domain.
const (
	servicesLabel = "service" // NAME.service, TAG.NAME.service and _NAME._TAG.service
	targetsLabel  = "addr"    // the targets of SRV records
	serverLabel   = "ns"      // the target of the NS record
)

const maxNameBytes = 254 // as text, with the final dot

// zone has every name in the domain at one moment. It does not change once newZone has returned.
type zone struct {
	Config        // that of the Server
	serial uint32 // the low bits of v2's index, so a change in v3 does not raise it

	// names are in lower case, and relative to domain, which is "". All ancestors of a name are
	// present, because NXDOMAIN denies everything below a name (RFC 8020).
	names map[string]*records

	// pointers has the absolute names of the services at each address, sorted.
	pointers map[netip.Addr][]string

	leftOut []string // services with a name that DNS cannot hold
}

// records are those of one name. None is there twice (RFC 2181 §5).
type records struct {
	v4, v6  []target // A and AAAA
	aliases []target // host names, of which one is the CNAME if the name has no address
	targets []target // SRV; those of weight 0 come last
}

// target is what a record points to: an instance, or all instances on one host.
type target struct {
	name   string     // absolute
	addr   netip.Addr // invalid if name is the instance's own
	port   uint16
	weight uint32
	start  uint32 // the sum of the weights before it in its list
}

// newZone returns the zone of a listing. self is the address of the name server, if it has just one.
func newZone(c Config, self netip.Addr, l service.Listing) *zone {
	z := &zone{Config: c, serial: uint32(l.Index), names: make(map[string]*records, 6*len(l.Services))}
	z.pointers = make(map[netip.Addr][]string, len(l.Services))
	z.names[""] = &records{}
	z.add(servicesLabel)
	z.add(serverLabel).addHost(target{addr: self, weight: 1})
	for _, s := range l.Services {
		z.addService(s)
	}
	for _, r := range z.names {
		r.compact()
	}
	for addr, names := range z.pointers {
		if len(names) > 1 {
			slices.Sort(names)
			z.pointers[addr] = slices.Compact(names)
		}
	}
	return z
}

// lookup returns the records of a relative name in lower case, and whether the name exists.
func (z *zone) lookup(name string) (records, bool) {
	if r := z.names[name]; r != nil {
		return *r, true
	}
	return records{}, false
}

// addService adds the names of a service. A service without instances has none, so that a client can
// tell it from a failure: HAProxy takes NODATA and SERVFAIL for the same.
func (z *zone) addService(s service.Service) {
	if !service.HasDNSName(s.Name) {
		if len(s.Instances) > 0 {
			z.leftOut = append(z.leftOut, s.Name)
		}
		return
	}
	label := strings.ToLower(s.Name)
	name, tcpName := label+"."+servicesLabel, "_"+label+"._tcp."+servicesLabel
	absolute := name + "." + z.Domain
	for _, in := range s.Instances {
		t, ok := z.targetOf(in)
		if !ok {
			continue
		}
		if t.addr.IsValid() {
			z.pointers[t.addr] = append(z.pointers[t.addr], absolute)
		}
		z.add(name).addInstance(t)
		z.addRFC2782(tcpName, t)
		for _, tag := range in.Tags {
			if !service.IsDomain(tag) {
				continue
			}
			tag = strings.ToLower(tag)
			z.add(tag + "." + name).addInstance(t)
			if !strings.Contains(tag, ".") {
				z.addRFC2782("_"+label+"._"+tag+"."+servicesLabel, t)
			}
		}
	}
}

// addRFC2782 adds an instance to a name that begins with an underscore. Such a name is for SRV, and is never an alias.
func (z *zone) addRFC2782(name string, t target) {
	if t.addr.IsValid() || t.port != 0 {
		r := z.add(name)
		r.addInstance(t)
		r.aliases = nil
	}
}

// dashes makes a label of an IP address.
var dashes = strings.NewReplacer(".", "-", ":", "-")

// targetOf returns the target of an instance, with port 0 if it has only a host. It adds the name
// of the target to the zone. ok is false if no record can describe the instance.
func (z *zone) targetOf(in service.Instance) (t target, ok bool) {
	addr, host := in.DNSHost()
	t = target{addr: addr, port: uint16(in.Port), weight: uint32(in.Weight)}
	if host != "" {
		t.name = host + "."
	} else if addr.IsValid() && t.port != 0 {
		// With the port in the name, each SRV record has an additional record of its own. HAProxy
		// gives an additional record to one server only.
		name := dashes.Replace(addr.StringExpanded()) + "-" + strconv.Itoa(in.Port) + "." + targetsLabel
		z.add(name).addHost(target{addr: addr, weight: 1})
		t.name = name + "." + z.Domain
	}
	return t, host != "" || addr.IsValid()
}

// add returns the records of a name, which it creates with its ancestors if it is new.
func (z *zone) add(name string) *records {
	r := z.names[name]
	if r == nil {
		r = &records{}
		z.names[name] = r
		_, parent, _ := strings.Cut(name, ".")
		z.add(parent)
	}
	return r
}

// addInstance adds the records of an instance. Only an SRV record can say that it is draining.
func (r *records) addInstance(t target) {
	if t.weight > 0 {
		r.addHost(t)
	}
	if t.port != 0 {
		r.targets = append(r.targets, t)
	}
}

func (r *records) addHost(t target) {
	switch {
	case t.addr.Is4():
		r.v4 = append(r.v4, t)
	case t.addr.Is6():
		r.v6 = append(r.v6, t)
	case t.name != "":
		r.aliases = append(r.aliases, t)
	}
}

// compact removes duplicates, and prepares the lists for draw.
func (r *records) compact() {
	r.v4, r.v6, r.aliases, r.targets = byHost(r.v4), byHost(r.v6), byHost(r.aliases), distinct(r.targets)
	for _, list := range [][]target{r.v4, r.v6, r.aliases, r.targets} {
		prepareDraw(list)
	}
}

// compareHosts orders targets by their addresses, and those without an address by their names.
func compareHosts(a, b target) int {
	if a.addr.IsValid() || b.addr.IsValid() {
		return a.addr.Compare(b.addr)
	}
	return cmp.Compare(a.name, b.name)
}

// distinct sorts instances by host. Of two with one host and port, the heavier stays.
func distinct(all []target) []target {
	slices.SortFunc(all, func(a, b target) int {
		return cmp.Or(compareHosts(a, b), cmp.Compare(a.port, b.port), cmp.Compare(b.weight, a.weight))
	})
	return slices.CompactFunc(all, func(a, b target) bool { return compareHosts(a, b) == 0 && a.port == b.port })
}

// byHost leaves one target for each host, with the weight of all its instances.
func byHost(all []target) []target {
	hosts := all[:0]
	for _, t := range distinct(all) {
		if last := len(hosts) - 1; last >= 0 && compareHosts(hosts[last], t) == 0 {
			hosts[last].weight += t.weight
		} else {
			hosts = append(hosts, t)
		}
	}
	return hosts
}

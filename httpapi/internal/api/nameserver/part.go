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

// part is what the services of one label add to a zone. Their names differ only in case. It never changes.
type part struct {
	label    string
	absolute string // the name of the label
	services []service.Service

	names []namedRecords // with their ancestors, apart from the domain
	addrs []netip.Addr   // of the instances, each once
}

type namedRecords struct {
	name string
	*records
}

// builder collects the names of a part.
type builder struct {
	*part
	domain string
	byName map[string]*records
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

// newPart returns the part of services. One without instances has no names, so that a client can tell it
// from a failure: HAProxy takes NODATA and SERVFAIL for the same.
func newPart(domain, label string, services []service.Service) *part {
	name, tcpName := label+"."+servicesLabel, "_"+label+"._tcp."+servicesLabel
	b := builder{&part{label: label, absolute: name + "." + domain, services: services}, domain, map[string]*records{"": {}}}
	for _, s := range services {
		for _, in := range s.Instances {
			b.addInstance(name, tcpName, in)
		}
	}
	for _, n := range b.names {
		n.compact()
	}
	slices.SortFunc(b.addrs, netip.Addr.Compare)
	b.addrs = slices.Compact(b.addrs)
	return b.part
}

func (b builder) addInstance(name, tcpName string, in service.Instance) {
	t, ok := b.targetOf(in)
	if !ok {
		return
	}
	if t.addr.IsValid() {
		b.addrs = append(b.addrs, t.addr)
	}
	b.add(name).addInstance(t)
	b.addRFC2782(tcpName, t)
	for _, tag := range in.Tags {
		if !service.IsDomain(tag) {
			continue
		}
		tag = strings.ToLower(tag)
		b.add(tag + "." + name).addInstance(t)
		if !strings.Contains(tag, ".") {
			b.addRFC2782("_"+b.label+"._"+tag+"."+servicesLabel, t)
		}
	}
}

// addRFC2782 adds an instance to a name that begins with an underscore. Such a name is for SRV, and is never an alias.
func (b builder) addRFC2782(name string, t target) {
	if t.addr.IsValid() || t.port != 0 {
		r := b.add(name)
		r.addInstance(t)
		r.aliases = nil
	}
}

// dashes makes a label of an IP address.
var dashes = strings.NewReplacer(".", "-", ":", "-")

// targetOf returns the target of an instance, with port 0 if it has only a host. It adds the name
// of the target to the part. ok is false if no record can describe the instance.
func (b builder) targetOf(in service.Instance) (t target, ok bool) {
	addr, host := in.DNSHost()
	t = target{addr: addr, port: uint16(in.Port), weight: uint32(in.Weight)}
	if host != "" {
		t.name = host + "."
	} else if addr.IsValid() && t.port != 0 {
		// With the port in the name, each SRV record has an additional record of its own. HAProxy
		// gives an additional record to one server only.
		name := dashes.Replace(addr.StringExpanded()) + "-" + strconv.Itoa(in.Port) + "." + targetsLabel
		b.add(name).addHost(target{addr: addr, weight: 1})
		t.name = name + "." + b.domain
	}
	return t, host != "" || addr.IsValid()
}

// add returns the records of a name, which it creates with its ancestors if it is new.
func (b builder) add(name string) *records {
	r := b.byName[name]
	if r == nil {
		r = &records{}
		b.byName[name], b.names = r, append(b.names, namedRecords{name, r})
		_, parent, _ := strings.Cut(name, ".")
		b.add(parent)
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

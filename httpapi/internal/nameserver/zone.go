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

const (
	maxNameBytes = 254 // as text, with the final dot

	// weightScale turns the weight of an instance into that of its SRV record. HAProxy divides by
	// 256 and rounds up, so it would see all unscaled weights as 1.
	weightScale = 256
)

// zone has every name in the domain at one moment. It does not change once newZone has returned.
type zone struct {
	domain string // in lower case, with the final dot
	serial uint32

	// names are in lower case, and relative to domain, which is "". All ancestors of a name are
	// present, because NXDOMAIN denies everything below a name (RFC 8020).
	names map[string]*records

	leftOut []string // services with a name that DNS cannot hold
}

// records are those of one name. None is there twice (RFC 2181 §5).
type records struct {
	v4, v6  []netip.Addr
	targets []target
}

// target is an SRV record.
type target struct {
	name         string     // absolute
	addr         netip.Addr // invalid if name is the instance's own
	port, weight uint16
}

// newZone returns the zone of a listing. self is the address of the name server, if it has just one.
func newZone(domain string, self netip.Addr, l service.Listing) *zone {
	z := &zone{domain: domain, serial: uint32(l.Index), names: make(map[string]*records, 6*len(l.Services))}
	z.names[""] = &records{}
	z.add(servicesLabel)
	z.add(serverLabel).addAddr(self)
	for _, s := range l.Services {
		z.addService(s)
	}
	for _, r := range z.names {
		r.compact()
	}
	return z
}

// addService adds the names of a service. A service without instances has none, so that a client can
// tell it from a failure: HAProxy takes NODATA and SERVFAIL for the same.
func (z *zone) addService(s service.Service) {
	if !service.IsLabel(s.Name) || s.Name[0] == '_' { // an underscore begins the names of RFC 2782
		if len(s.Instances) > 0 {
			z.leftOut = append(z.leftOut, s.Name)
		}
		return
	}
	label := strings.ToLower(s.Name)
	name, tcpName := label+"."+servicesLabel, "_"+label+"._tcp."+servicesLabel
	for _, in := range s.Instances {
		t, ok := z.targetOf(in)
		if !ok {
			continue
		}
		z.add(name).addInstance(t)
		z.add(tcpName).addInstance(t)
		for _, tag := range in.Tags {
			if !service.IsDomain(tag) {
				continue
			}
			tag = strings.ToLower(tag)
			z.add(tag + "." + name).addInstance(t)
			if !strings.Contains(tag, ".") {
				z.add("_" + label + "._" + tag + "." + servicesLabel).addInstance(t)
			}
		}
	}
}

// dashes makes a label of an IP address.
var dashes = strings.NewReplacer(".", "-", ":", "-")

// targetOf returns the SRV record of an instance, with port 0 if it has only an address. It adds
// the name of the target to the zone. ok is false if no record can describe the instance.
func (z *zone) targetOf(in service.Instance) (t target, ok bool) {
	t = target{port: uint16(in.Port), weight: uint16(in.Weight * weightScale)}
	addr, err := netip.ParseAddr(in.Host)
	if err != nil {
		host := strings.TrimSuffix(in.Host, ".")
		t.name = strings.ToLower(host) + "."
		return t, t.port != 0 && service.IsDomain(host) && len(t.name) <= maxNameBytes
	}
	if addr.Zone() != "" { // it names an interface of one machine
		return t, false
	}
	if t.addr = addr.Unmap(); t.port != 0 {
		// With the port in the name, each SRV record has an additional record of its own. HAProxy
		// gives an additional record to one server only.
		name := dashes.Replace(t.addr.StringExpanded()) + "-" + strconv.Itoa(in.Port) + "." + targetsLabel
		z.add(name).addAddr(t.addr)
		t.name = name + "." + z.domain
	}
	return t, true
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

// addInstance adds the records of an instance. An address has no weight, so that of a draining
// instance is left out.
func (r *records) addInstance(t target) {
	if t.weight > 0 {
		r.addAddr(t.addr)
	}
	if t.port != 0 {
		r.targets = append(r.targets, t)
	}
}

func (r *records) addAddr(addr netip.Addr) {
	switch {
	case addr.Is4():
		r.v4 = append(r.v4, addr)
	case addr.Is6():
		r.v6 = append(r.v6, addr)
	}
}

// compact removes duplicates. Of two instances with one host and port, the heavier stays.
func (r *records) compact() {
	slices.SortFunc(r.v4, netip.Addr.Compare)
	slices.SortFunc(r.v6, netip.Addr.Compare)
	slices.SortFunc(r.targets, func(a, b target) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.port, b.port), cmp.Compare(b.weight, a.weight))
	})
	r.v4, r.v6 = slices.Compact(r.v4), slices.Compact(r.v6)
	r.targets = slices.CompactFunc(r.targets, func(a, b target) bool { return a.name == b.name && a.port == b.port })
}

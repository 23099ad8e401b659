package nameserver

import (
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/service"
)

// serviceOf returns a service with an instance for each value.
func serviceOf(tb testing.TB, name string, values ...string) service.Service {
	tb.Helper()
	s := service.Service{Name: name}
	for _, value := range values {
		in, err := service.Parse("id", value)
		if err != nil {
			tb.Fatal(err)
		}
		s.Instances = append(s.Instances, in)
	}
	return s
}

// pool returns a service of n instances.
func pool(tb testing.TB, name string, n int) service.Service {
	tb.Helper()
	values := make([]string, n)
	for i := range values {
		values[i] = fmt.Sprintf("10.1.%d.%d:8080", i/250, i%250)
	}
	return serviceOf(tb, name, values...)
}

func testListing(tb testing.TB) service.Listing {
	tb.Helper()
	return service.Listing{Index: 1<<32 + 7, Services: []service.Service{
		serviceOf(tb, "web", "10.0.0.1:80", "10.0.0.1:81", "[2001:db8::1]:80",
			`{"address":"10.0.0.2:80","weight":255,"tags":["Canary","v1.2","a=b"]}`,
			`{"address":"10.0.0.3:80","weight":0,"tags":["old"]}`),
		serviceOf(tb, "Twice", "10.0.0.4:80", "[::ffff:10.0.0.4]:80"),
		serviceOf(tb, "twice", `{"address":"10.0.0.4:80","weight":2}`, "10.0.0.5:80"),
		serviceOf(tb, "named", "DB.example.com.:5432", "db.example.com"),
		serviceOf(tb, "portless", "10.0.0.6"),
		serviceOf(tb, "odd", "/run/x.sock", "[fe80::1%eth0]:80"),
		serviceOf(tb, "alias", `{"address":"DB.example.com","tags":["eu"]}`, `{"address":"old.example.com","weight":0}`),
		serviceOf(tb, "mixed", "10.0.0.1:82", `{"address":"db.example.com:80","tags":["far"]}`),
		serviceOf(tb, "inside", "portless.service.witan"),
		serviceOf(tb, "dangling", "empty.service.witan"),
		serviceOf(tb, "loop", "loop.service.witan"),
		serviceOf(tb, "empty"),
		serviceOf(tb, "x.web", "10.9.9.9:80"),
		serviceOf(tb, "a b", "10.9.9.9:80"),
		serviceOf(tb, "\u212aelvin", "10.9.9.9:80"), // ToLower would make it kelvin
		pool(tb, "ten", 10), pool(tb, "hundred", 100), pool(tb, "huge", 5000),
	}}
}

// testServer returns a Server without sockets that has testListing.
func testServer(tb testing.TB) *Server {
	tb.Helper()
	s := newServer(Config{Domain: "Witan"}, zerolog.Nop())
	s.self = netip.MustParseAddr("192.0.2.1")
	s.publish(Snapshot{Listing: testListing(tb)}, false)
	return s
}

func question(name string, qtype uint16) *dns.Msg { return new(dns.Msg).SetQuestion(name, qtype) }

func pack(tb testing.TB, m *dns.Msg) []byte {
	tb.Helper()
	packet, err := m.Pack()
	if err != nil {
		tb.Fatal(err)
	}
	return packet
}

// ask returns the response to a packet, or nil, and its size.
func ask(t *testing.T, s *Server, packet []byte, tcp bool) (*dns.Msg, int) {
	t.Helper()
	response := s.respond(packet, nil, tcp)
	if response == nil {
		return nil, 0
	}
	m := new(dns.Msg)
	if err := m.Unpack(response); err != nil {
		t.Fatalf("the response to %x is malformed: %v", packet, err)
	}
	return m, len(response)
}

// data returns the data of records, sorted.
func data(records []dns.RR) string {
	var all []string
	for _, rr := range records {
		all = append(all, strings.TrimPrefix(rr.String(), rr.Header().String()))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

func TestAnswers(t *testing.T) {
	const (
		nxdomain, nodata = "NXDOMAIN", ""
		soa              = "ns.witan. hostmaster.witan. 7 3600 600 86400 1"
		v6               = "2001-0db8-0000-0000-0000-0000-0000-0001-80.addr.witan."
		canary           = "1 65280 80 10-0-0-2-80.addr.witan."
		web              = "1 256 80 10-0-0-1-80.addr.witan., 1 256 80 " + v6 + ", 1 256 81 10-0-0-1-81.addr.witan., " + canary + ", 2 0 80 10-0-0-3-80.addr.witan."
	)
	s := testServer(t)
	for _, c := range [][2]string{
		{"web.service.witan. A", "10.0.0.1, 10.0.0.2"},
		{"wEb.SERVICE.wiTan. AAAA", "2001:db8::1"},
		{"web.service.witan. SRV", web},
		{"_web._tcp.service.witan. SRV", web},
		{"web.service.witan. ANY", `"RFC8482" ""`},
		{"web.service.witan. MX", nodata},
		{"web.service.witan. SOA", nodata},
		{"canary.web.service.witan. A", "10.0.0.2"},
		{"canary.web.service.witan. AAAA", nodata},
		{"_web._canary.service.witan. SRV", canary},
		{"v1.2.web.service.witan. SRV", canary},
		{"old.web.service.witan. A", nodata},
		{"a=b.web.service.witan. A", nxdomain},
		{"x.web.service.witan. A", nxdomain},
		{`canary\.web.service.witan. A`, nxdomain},
		{"twice.service.witan. A", "10.0.0.4, 10.0.0.5"},
		{"twice.service.witan. SRV", "1 256 80 10-0-0-5-80.addr.witan., 1 512 80 10-0-0-4-80.addr.witan."},
		{"named.service.witan. SRV", "1 256 5432 db.example.com."},
		{"_named._tcp.service.witan. A", nodata},
		{"mixed.service.witan. A", "10.0.0.1"},
		{"mixed.service.witan. AAAA", nodata},
		{"_alias._tcp.service.witan. SRV", nxdomain},
		{"portless.service.witan. A", "10.0.0.6"},
		{"portless.service.witan. SRV", nodata},
		{"odd.service.witan. SRV", nxdomain},
		{"empty.service.witan. SRV", nxdomain},
		{"kelvin.service.witan. A", nxdomain},
		{"10-0-0-3-80.addr.witan. A", "10.0.0.3"},
		{"10-0-0-3-80.addr.witan. AAAA", nodata},
		{v6 + " AAAA", "2001:db8::1"},
		{"10-9-9-9-80.addr.witan. A", nxdomain},
		{"service.witan. A", nodata},
		{"service.witan. ANY", nodata},
		{"addr.witan. A", nodata},
		{"_tcp.service.witan. A", nodata},
		{"_canary.service.witan. A", nodata},
		{"2.web.service.witan. A", nodata},
		{"WITAN. SOA", soa},
		{"witan. NS", "ns.witan."},
		{"witan. A", nodata},
		{"ns.witan. A", "192.0.2.1"},
		{"other.witan. A", nxdomain},
	} {
		name, qtype, _ := strings.Cut(c[0], " ")
		q := question(name, dns.StringToType[qtype])
		m, _ := ask(t, s, pack(t, q), true)
		got := data(m.Answer)
		if m.Rcode != dns.RcodeSuccess {
			got += dns.RcodeToString[m.Rcode]
		}
		if got != c[1] || !m.Authoritative || m.RecursionAvailable || !m.RecursionDesired || m.Question[0] != q.Question[0] {
			t.Errorf("%s: want %q, got\n%v", c[0], c[1], m)
		}
		if negative := len(m.Answer) == 0; negative != (data(m.Ns) == soa) || negative && m.Ns[0].Header().Name != "witan." {
			t.Errorf("%s: just a negative answer must have the SOA:\n%v", c[0], m)
		}
		for _, rr := range m.Answer {
			if h := rr.Header(); h.Name != name || h.Ttl != 1 {
				t.Errorf("%s: %v", c[0], rr)
			}
		}
	}
	if got := slices.Sorted(maps.Keys(s.state.Load().zone.leftOut)); !slices.Equal(got, []string{"a b", "x.web", "\u212aelvin"}) {
		t.Errorf("left out: %q", got)
	}
}

// summary returns the code of a response, whether it claims authority, and its answers and SOA in their order.
func summary(m *dns.Msg) string {
	parts := []string{dns.RcodeToString[m.Rcode]}
	if m.Authoritative {
		parts = append(parts, "AA")
	}
	for _, rr := range m.Answer {
		parts = append(parts, rr.Header().Name+">"+data([]dns.RR{rr}))
	}
	if len(m.Ns) > 0 {
		parts = append(parts, "SOA")
	}
	return strings.Join(parts, " ")
}

func TestAliases(t *testing.T) {
	const inside = "NOERROR AA inside.service.witan.>portless.service.witan."
	cases := [][2]string{
		{"inside.service.witan. A", inside + " portless.service.witan.>10.0.0.6"},
		{"inside.service.witan. AAAA", inside + " SOA"},
		{"inside.service.witan. CNAME", inside},
		{"inside.service.witan. ANY", inside},
		{"dangling.service.witan. A", "NXDOMAIN AA dangling.service.witan.>empty.service.witan. SOA"},
		{"loop.service.witan. A", "SERVFAIL"},
		{"LOOP.service.witan. A", "SERVFAIL"},
	}
	for _, name := range []string{"alias.service.witan.", "EU.alias.service.witan."} {
		for _, qtype := range []string{"A", "AAAA", "SRV", "MX", "CNAME", "ANY"} { // a CNAME stands alone
			cases = append(cases, [2]string{name + " " + qtype, "NOERROR AA " + name + ">db.example.com."})
		}
	}
	s := testServer(t)
	for _, c := range cases {
		name, qtype, _ := strings.Cut(c[0], " ")
		if m, _ := ask(t, s, pack(t, question(name, dns.StringToType[qtype])), false); summary(m) != c[1] {
			t.Errorf("%s: got %s, want %s", c[0], summary(m), c[1])
		}
	}
}

func TestAliasBesideSRVIsNotCached(t *testing.T) {
	s := testServer(t)
	for _, name := range []string{"named.service.witan.", "far.mixed.service.witan."} {
		for _, qtype := range []uint16{dns.TypeA, dns.TypeAAAA, dns.TypeCNAME} {
			m, _ := ask(t, s, pack(t, question(name, qtype)), false)
			if summary(m) != "NOERROR AA "+name+">db.example.com." || m.Answer[0].Header().Ttl != 0 {
				t.Errorf("got %v", m)
			}
		}
	}
}

func TestReverseNames(t *testing.T) {
	v6, _ := dns.ReverseAddr("2001:db8::1")
	s := testServer(t)
	for _, c := range [][2]string{
		{"1.0.0.10.IN-ADDR.arpa. PTR", "NOERROR >mixed.service.witan. >web.service.witan."},
		{"3.0.0.10.in-addr.arpa. PTR", "NOERROR >web.service.witan."}, // it is draining
		{"4.0.0.10.in-addr.arpa. PTR", "NOERROR >twice.service.witan."},
		{"6.0.0.10.in-addr.arpa. PTR", "NOERROR >portless.service.witan."},
		{strings.ToUpper(v6) + " PTR", "NOERROR >web.service.witan."},
		{"9.9.9.10.in-addr.arpa. PTR", "REFUSED"}, // its services have no names
		{"7.0.0.10.in-addr.arpa. PTR", "REFUSED"},
		{"01.0.0.10.in-addr.arpa. PTR", "REFUSED"},
		{"1.0.0.10.in-addr.arpa. A", "REFUSED"},
		{"0.0.10.in-addr.arpa. PTR", "REFUSED"},
		{"10.in-addr.arpa. SOA", "REFUSED"},
		{"01" + v6[3:] + " PTR", "REFUSED"},
		{v6[2:] + " PTR", "REFUSED"},
	} {
		name, qtype, _ := strings.Cut(c[0], " ")
		m, _ := ask(t, s, pack(t, question(name, dns.StringToType[qtype])), false)
		if got := strings.ReplaceAll(summary(m), name, ""); got != c[1] {
			t.Errorf("%s: got %s, want %s", c[0], got, c[1])
		}
	}
}

func TestLimits(t *testing.T) {
	listing := testListing(t)
	listing.Services = listing.Services[:len(listing.Services)-1] // the huge one takes time
	for _, c := range []struct{ records, addresses, a, srv, ptr int }{
		{0, 0, 100, 100, 2}, {0, 1, 1, 100, 2}, {1, 0, 1, 1, 1}, {20, 3, 3, 20, 2}, {3, 20, 3, 3, 2}, {1000, 0, 100, 100, 2},
	} {
		s := newServer(Config{Domain: "witan", MaxRecords: c.records, MaxAddresses: c.addresses}, zerolog.Nop())
		s.publish(Snapshot{Listing: listing}, false)
		for q, want := range map[*dns.Msg]int{
			question("hundred.service.witan.", dns.TypeA):   c.a,
			question("hundred.service.witan.", dns.TypeSRV): c.srv,
			question("1.0.0.10.in-addr.arpa.", dns.TypePTR): c.ptr,
		} {
			m, _ := ask(t, s, pack(t, q), true)
			if distinct := len(dns.Dedup(slices.Clone(m.Answer), nil)); len(m.Answer) != want || distinct != want {
				t.Errorf("%+v: %v has %d records, %d of them distinct", c, q.Question, len(m.Answer), distinct)
			}
			// TC says that there is more than the limit lets pass in UDP, and never that there is more than the limit.
			if m, _ = ask(t, s, pack(t, q), false); m.Truncated != (len(m.Answer) < want) {
				t.Errorf("%+v: by UDP: %v", c, m)
			}
		}
	}
}

func TestDrawFollowsWeights(t *testing.T) {
	weighted := func(address string, weight int) string {
		return fmt.Sprintf(`{"address":%q,"weight":%d}`, address, weight)
	}
	z := zoneOf(service.Listing{Services: []service.Service{serviceOf(t, "web",
		weighted("10.0.0.1:80", 1), weighted("10.0.0.2:80", 1), weighted("10.0.0.2:81", 2), weighted("10.0.0.3:80", 6), weighted("10.0.0.4:80", 0))}})
	r := z.names["web.service"]

	// The hosts have the weights 1, 3 and 6. The second of a pair is drawn from the other two.
	const draws = 20_000
	counts := map[[2]byte]float64{}
	for range draws {
		pair := draw(r.v4, 2)
		counts[[2]byte{pair[0].addr.As4()[3], pair[1].addr.As4()[3]}]++
	}
	for pair, want := range map[[2]byte]float64{
		{1, 2}: .1 * 3 / 9, {1, 3}: .1 * 6 / 9, {2, 1}: .3 * 1 / 7, {2, 3}: .3 * 6 / 7, {3, 1}: .6 * 1 / 4, {3, 2}: .6 * 3 / 4,
	} {
		if got := counts[pair] / draws; math.Abs(got-want) > .025 { // seven standard deviations
			t.Errorf("%v has the share %.3f, want %.3f", pair, got, want)
		}
	}
	for range 100 {
		if all := draw(r.targets, 9); len(all) != 5 || slices.IndexFunc(all, func(t target) bool { return t.weight == 0 }) != 4 {
			t.Fatalf("the draining instance must come last: %v", all)
		}
	}
}

func TestEveryTargetHasItsAddress(t *testing.T) {
	s := testServer(t)
	m, _ := ask(t, s, pack(t, question("web.service.witan.", dns.TypeSRV)), false)
	if len(m.Answer) != 5 || len(m.Extra) != 5 {
		t.Fatal(m)
	}
	for i, rr := range m.Answer {
		target, glue := rr.(*dns.SRV).Target, m.Extra[i]
		alone, _ := ask(t, s, pack(t, question(target, glue.Header().Rrtype)), false)
		if glue.Header().Name != target || data(alone.Answer) != data(m.Extra[i:i+1]) {
			t.Errorf("%s has the additional record %v, and resolves to %v", target, glue, alone.Answer)
		}
	}
}

func TestEveryInstanceComesFirst(t *testing.T) {
	s := testServer(t)
	for _, qtype := range []uint16{dns.TypeA, dns.TypeSRV} {
		first, packet := map[string]bool{}, pack(t, question("hundred.service.witan.", qtype))
		for i := 0; len(first) < 100; i++ {
			if i == 20_000 {
				t.Fatalf("only %d of 100 instances came first", len(first))
			}
			m, _ := ask(t, s, packet, false)
			first[data(m.Answer[:1])] = true
		}
	}
}

func TestSizes(t *testing.T) {
	s := testServer(t)
	for _, c := range []struct {
		name           string
		qtype, offered uint16 // 0 means no EDNS
		tcp            bool
		limit, least   int // bytes and answers
		truncated      bool
	}{
		{"ten", dns.TypeSRV, 0, false, 512, 10, false}, // without some additional records
		{"hundred", dns.TypeA, 0, false, 512, 29, true},
		{"hundred", dns.TypeA, 100, false, 512, 28, true},
		{"hundred", dns.TypeA, 1232, false, 1232, 70, true},
		{"hundred", dns.TypeA, 4096, false, 4096, 100, false},
		{"hundred", dns.TypeSRV, 65535, false, 4096, 85, true},
		{"hundred", dns.TypeSRV, 512, true, 65535, 100, false},
		{"huge", dns.TypeA, 0, true, 65535, 4000, false},
		{"huge", dns.TypeSRV, 0, true, 65535, 1400, false},
	} {
		q := question(c.name+".SERVICE.witan.", c.qtype)
		if c.offered > 0 {
			q.SetEdns0(c.offered, false)
		}
		m, size := ask(t, s, pack(t, q), c.tcp)
		if size > c.limit || len(m.Answer) < c.least || m.Truncated != c.truncated || (m.IsEdns0() != nil) != (c.offered > 0) {
			t.Errorf("%+v: %d bytes, %d answers, TC %v, OPT %v", c, size, len(m.Answer), m.Truncated, m.IsEdns0())
		}
	}
}

// badPacket is a packet that gets no records, with its result, which is a label of the metric.
type badPacket struct {
	what, result string
	packet       []byte
}

func badPackets(tb testing.TB) []badPacket {
	tb.Helper()
	with := func(change func(*dns.Msg)) []byte {
		m := question("web.service.witan.", dns.TypeA)
		change(m)
		return pack(tb, m)
	}
	good, edns := with(func(*dns.Msg) {}), with(func(m *dns.Msg) { m.SetEdns0(512, false) })
	return []badPacket{
		{"nothing", "dropped", nil},
		{"half a header", "dropped", good[:11]},
		{"a response", "dropped", with(func(m *dns.Msg) { m.Response = true })},
		{"only a header", "formerr", good[:12]},
		{"half a name", "formerr", good[:20]},
		{"no type", "formerr", good[:len(good)-4]},
		{"no class", "formerr", good[:len(good)-2]},
		{"a missing record", "formerr", edns[:len(good)]},
		{"half a record", "formerr", edns[:len(edns)-3]},
		{"a name that points to itself", "formerr", slices.Concat(good[:12], []byte{0xc0, 12, 0, 1, 0, 1})},
		{"no question", "formerr", with(func(m *dns.Msg) { m.Question = nil })},
		{"two questions", "formerr", with(func(m *dns.Msg) { m.Question = append(m.Question, m.Question[0]) })},
		{"two OPT records", "formerr", with(func(m *dns.Msg) { m.SetEdns0(512, false).SetEdns0(512, false) })},
		{"OPT with a name", "formerr", with(func(m *dns.Msg) { m.SetEdns0(512, false).IsEdns0().Hdr.Name = "a." })},
		{"EDNS 1", "badvers", with(func(m *dns.Msg) { m.SetEdns0(512, false).IsEdns0().SetVersion(1) })},
		{"an update", "notimp", with(func(m *dns.Msg) { m.SetUpdate("witan.") })},
		{"a notification", "notimp", with(func(m *dns.Msg) { m.SetNotify("witan.") })},
		{"AXFR", "refused", with(func(m *dns.Msg) { m.SetAxfr("witan.") })},
		{"IXFR", "refused", with(func(m *dns.Msg) { m.SetIxfr("witan.", 1, "a.", "b.") })},
		{"class CH", "refused", with(func(m *dns.Msg) { m.Question[0].Qclass = dns.ClassCHAOS })},
		{"the root", "refused", pack(tb, question(".", dns.TypeNS))},
		{"another domain", "refused", pack(tb, question("notwitan.", dns.TypeA))},
		{"a dot in a label", "refused", pack(tb, question(`service\.witan.`, dns.TypeA))},
	}
}

func TestBadPackets(t *testing.T) {
	rcodes := map[int]string{dns.RcodeFormatError: "formerr", dns.RcodeBadVers: "badvers", dns.RcodeNotImplemented: "notimp", dns.RcodeRefused: "refused"}
	s := testServer(t)
	for _, c := range badPackets(t) {
		got := "dropped"
		if m, _ := ask(t, s, c.packet, false); m != nil {
			if got = rcodes[m.Rcode]; len(m.Answer)+len(m.Ns) > 0 || m.Authoritative {
				t.Errorf("%s: %v", c.what, m)
			}
		}
		if got != c.result {
			t.Errorf("%s: got %q, want %q", c.what, got, c.result)
		}
	}
}

func TestPanicCostsOneResponse(t *testing.T) {
	s := newServer(Config{Domain: "witan"}, zerolog.Nop())
	s.state.Store(nil)
	if m, _ := ask(t, s, pack(t, question("witan.", dns.TypeA)), false); m != nil {
		t.Error(m)
	}
}

// FuzzRespond checks that every query gets a well-formed response within the limit, and nothing else gets any.
func FuzzRespond(f *testing.F) {
	for _, c := range badPackets(f) {
		f.Add(c.packet, false)
	}
	f.Add(pack(f, question("hundred.service.witan.", dns.TypeSRV).SetEdns0(1232, true)), false)
	f.Add(pack(f, question("1.0.0.10.in-addr.arpa.", dns.TypePTR)), false)
	f.Add(pack(f, question("inside.service.witan.", dns.TypeA)), false)
	f.Add(pack(f, question("canary.web.service.witan.", dns.TypeA)), true)
	s := testServer(f)
	f.Fuzz(func(t *testing.T, packet []byte, tcp bool) {
		m, size := ask(t, s, packet, tcp)
		if isQuery := len(packet) >= 12 && packet[2] < 0x80; isQuery != (m != nil) {
			t.Fatalf("response: %v", m)
		}
		if m == nil {
			return
		}
		if !m.Response || m.Id != uint16(packet[0])<<8|uint16(packet[1]) || !tcp && (size > 4096 || size > 512 && m.IsEdns0() == nil) {
			t.Fatalf("%d bytes: %v", size, m)
		}
		if again := s.respond(pack(t, m), nil, tcp); again != nil {
			t.Fatalf("the response was answered with %x", again)
		}
	})
}

func BenchmarkNewZone(b *testing.B) {
	var l service.Listing
	for i := range 1000 {
		entry := func(n int) string { return fmt.Sprintf(`{"address":"10.%d.%d.%d:80","tags":["a"]}`, n, i/250, i%250) }
		l.Services = append(l.Services, serviceOf(b, fmt.Sprint("service-", i), entry(1), entry(2), entry(3)))
	}
	for b.Loop() {
		zoneOf(l)
	}
}

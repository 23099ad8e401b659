package nameserver

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/service"
)

// zoneOf builds the zone of a listing from scratch.
func zoneOf(l service.Listing) *zone {
	z := newZone(Config{Domain: "witan."}, netip.Addr{})
	z.update(Snapshot{Listing: l})
	return z
}

// dump returns all that a zone holds apart from its serial, a line for each name or address.
func dump(z *zone) string {
	z.mu.RLock()
	defer z.mu.RUnlock()
	var lines []string
	for name, r := range z.names {
		line := name
		for _, list := range [][]target{r.v4, r.v6, r.aliases, r.targets} {
			line += " |"
			for _, t := range list {
				line += fmt.Sprintf(" %s/%v/%d/%d/%d", t.name, t.addr, t.port, t.weight, t.start)
			}
		}
		lines = append(lines, line)
	}
	for addr, names := range z.pointers {
		lines = append(lines, fmt.Sprint(addr, names))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// randomValue returns an instance's value. There are so few that services share addresses and tags.
func randomValue(r *rand.Rand) string {
	return fmt.Sprintf(`{"address":%q,"weight":%d,"tags":[%s]}`,
		oneOf(r, "10.0.0.1:80", "10.0.0.1:81", "10.0.0.2:80", "10.0.0.2", "[2001:db8::1]:80", "db.example.com:80", "db.example.com", "/run/x.sock"),
		r.IntN(3), oneOf(r, ``, `"blue"`, `"Blue","tcp"`, `"v1.2"`, `"web"`))
}

func TestUpdatedZoneEqualsANewOne(t *testing.T) {
	for seed := range uint64(20) {
		r, z, all := rand.New(rand.NewPCG(seed, 0)), zoneOf(service.Listing{}), map[string]service.Service{}
		for step := range 50 {
			changed := map[string]service.Service{}
			for range 1 + r.IntN(3) {
				values := make([]string, r.IntN(3))
				for i := range values {
					values[i] = randomValue(r)
				}
				s := serviceOf(t, oneOf(r, "web", "Web", "WEB", "db", "blue", "addr", "x.web", "a b"), values...)
				if changed[s.Name], all[s.Name] = s, s; len(values) == 0 && r.IntN(2) == 0 {
					delete(all, s.Name)
				}
			}
			listing := func(m map[string]service.Service) service.Listing {
				return service.Listing{Services: slices.SortedFunc(maps.Values(m), func(a, b service.Service) int { return strings.Compare(a.Name, b.Name) })}
			}
			before, want := maps.Clone(z.leftOut), zoneOf(listing(all))
			told := z.update(oneOf(r, Snapshot{Listing: service.Listing{Services: listing(changed).Services, Partial: true}}, Snapshot{Listing: listing(all)}))
			if got := dump(z); got != dump(want) || len(z.parts) != len(want.parts) {
				t.Fatalf("seed %d, step %d: got\n%s\nwant\n%s", seed, step, got, dump(want))
			}
			if !maps.Equal(z.leftOut, want.leftOut) || told == maps.Equal(before, want.leftOut) {
				t.Fatalf("seed %d, step %d: left out %v after %v, changed: %v; want %v", seed, step, z.leftOut, before, told, want.leftOut)
			}
		}
	}
}

package nameserver

import (
	"testing"

	"github.com/miekg/dns"
	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/service"
)

// FollowWithoutPort follows source until the test ends. lookup returns the addresses of the service
// web, or the code of a response without any.
func FollowWithoutPort(t *testing.T, c Config, log zerolog.Logger, source Source) (lookup func() string) {
	s := newServer(c, log)
	s.Follow(source)
	t.Cleanup(func() { s.close(); s.work.Wait() })
	return func() string {
		m, _ := ask(t, s, pack(t, question("web.service.witan.", dns.TypeA)), false)
		if len(m.Answer) == 0 {
			return dns.RcodeToString[m.Rcode]
		}
		return data(m.Answer)
	}
}

// RandomValue is for tests with a cluster.
var RandomValue = randomValue

// Updated returns a function that updates one zone, and returns all that it then holds.
func Updated() func(Snapshot) string {
	z := zoneOf(service.Listing{})
	return func(s Snapshot) string {
		z.update(s)
		return dump(z)
	}
}

package tlsconn

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
)

func TestNameMatchOutlastsAnOutageOfDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m nameMatches
		known, other := net.IPv4(127, 0, 0, 1), net.IPv4(127, 0, 0, 2)
		for i, step := range []struct {
			dns  string
			ip   net.IP
			want bool
		}{
			{"fails", known, false},
			{"agrees", known, true},
			{"fails", known, true},
			{"is silent", known, true},
			{"fails", other, false},
			{"disagrees", known, false},
			{"fails", known, false},
		} {
			got := m.find(t.Context(), []string{"alias.test", "peer.test"}, step.ip, func(ctx context.Context, name string) (bool, error) {
				switch step.dns {
				case "is silent":
					<-ctx.Done()
					return false, &net.DNSError{IsTimeout: true}
				case "fails":
					return false, &net.DNSError{IsTemporary: true}
				}
				return step.dns == "agrees" && name == "peer.test", nil
			})
			if got != step.want {
				t.Errorf("step %d: DNS %s, and the match of %v is %t", i, step.dns, step.ip, got)
			}
		}
	})
}

package tlsconn

import (
	"context"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/util/lastaddr"
)

// recheckTimeout is how long DNS has to revoke a match. A peer waits two seconds for its whole handshake.
const recheckTimeout = 500 * time.Millisecond

// nameMatches remembers for which addresses DNS has confirmed the names of a trusted certificate. A match holds
// while DNS gives no response, so that a peer can reconnect during an outage. Any other address stays out.
type nameMatches struct {
	confirmed sync.Map // the name that has matched, by all names and the address
}

// peerMatches belongs to the process, as its resolver does.
var peerMatches nameMatches

// find reports whether one of the names is for ip. lookup asks DNS that about one name.
func (m *nameMatches) find(ctx context.Context, names []string, ip net.IP, lookup func(ctx context.Context, name string) (bool, error)) bool {
	key := [2]string{strings.Join(names, ","), ip.String()}
	if name, known := m.confirmed.Load(key); known {
		recheck, cancel := context.WithTimeout(ctx, recheckTimeout)
		defer cancel()
		if matches, err := lookup(recheck, name.(string)); matches || lastaddr.IsOutage(err) {
			return true
		}
		m.confirmed.Delete(key)
	}
	for _, name := range names {
		if matches, _ := lookup(ctx, name); matches { // a name that cannot be looked up does not match
			m.confirmed.Store(key, name)
			return true
		}
	}
	return false
}

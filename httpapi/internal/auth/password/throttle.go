package password

import (
	"net/netip"
	"time"
)

// One address has freeGuesses at one user's password, and then one every
// guessInterval. An attempt that would wait longer than maxDelay is rejected.
const (
	freeGuesses   = 10
	guessInterval = 500 * time.Millisecond
	maxDelay      = 5 * time.Second

	buckets = 1 << 16
)

// throttle is a fixed number of leaky buckets, chosen by a hash. Unlike a map it
// cannot be made to grow, or to forget, by trying many names. The zero value is
// ready; the caller locks.
type throttle struct {
	start time.Time
	empty []time.Duration // when each bucket has drained, since start
}

func (t *throttle) bucket(hash uint64) *time.Duration {
	if t.empty == nil {
		t.start, t.empty = time.Now(), make([]time.Duration, buckets)
	}
	return &t.empty[hash%buckets]
}

// delay returns how long the next guess has to wait.
func (t *throttle) delay(hash uint64) time.Duration {
	empty := *t.bucket(hash)
	return max(0, empty-time.Since(t.start)-(freeGuesses-1)*guessInterval)
}

func (t *throttle) charge(hash uint64) {
	empty := t.bucket(hash)
	*empty = max(*empty, time.Since(t.start)) + guessInterval
}

func (t *throttle) refund(hash uint64) { *t.bucket(hash) -= guessInterval }

// networkOf returns what counts as one address: an IPv4 address, or the /64 of an
// IPv6 address, all of which one host can use.
func networkOf(remoteAddr string) string {
	remote, err := netip.ParseAddrPort(remoteAddr)
	if err != nil {
		return remoteAddr // a Unix socket
	}
	ip := remote.Addr().Unmap()
	if ip.Is4() {
		return ip.String()
	}
	return netip.PrefixFrom(ip, 64).Masked().String()
}

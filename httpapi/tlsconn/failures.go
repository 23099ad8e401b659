package tlsconn

import (
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/internal/util/tlserror"
)

// Failed handshakes are logged within these limits in each period.
const (
	failurePeriod = time.Minute
	linesPerCause = 10
	maxCauses     = 64
)

// failureFilter limits the lines about failed handshakes. Each cause has a budget of its own, so
// that probes and scanners do not hide a member or a client that is rejected.
type failureFilter struct {
	mu     sync.Mutex
	since  time.Time
	logged map[string]map[string]bool // by cause: the hosts and certificates
}

// admits reports whether to log a failure.
func (f *failureFilter) admits(err error, remote net.Addr, now time.Time) bool {
	cause := causeOf(err)
	who, _, _ := net.SplitHostPort(remote.String())
	if rejection, ok := errors.AsType[*tlserror.RefusedError](err); ok && rejection.Cert != nil {
		who += tlserror.Describe(rejection.Cert)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if now.Sub(f.since) >= failurePeriod {
		f.since, f.logged = now, map[string]map[string]bool{}
	}
	if f.logged[cause] == nil && len(f.logged) < maxCauses {
		f.logged[cause] = map[string]bool{}
	}
	seen := f.logged[cause]
	if seen == nil || seen[who] || len(seen) == linesPerCause {
		return false
	}
	seen[who] = true
	return true
}

// causeOf returns the text of err up to the first detail that the other side can choose: a number,
// a list or a quoted name.
func causeOf(err error) string {
	text := strings.ReplaceAll(err.Error(), "x509", "")
	if i := strings.IndexAny(text, `0123456789["(`); i >= 0 {
		return text[:i]
	}
	return text
}

// logFailure logs an error of a connection with remote.
func (c *Credentials) logFailure(err error, remote net.Addr) {
	if c.failures.admits(err, remote, time.Now()) {
		c.config.Logger.Warn().Err(err).Stringer("remote", remote).Msg("a TLS handshake failed")
	}
}

package peer

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/internal/formats"
)

// Members of different releases agree in two steps. The header Upgrade lists the protocols that the
// caller speaks, and the other side picks one. Both then say which cluster versions they support.
// What they send on the connection depends on the cluster's version, and not on their builds.

// headerRelease holds a Release as a query string, so that a later build can add fields.
const headerRelease = "X-Witan-Release"

// Release is what a member says about its binary and the cluster's version. A member that says
// nothing has version 1 in all fields.
type Release struct {
	Supported int // the newest cluster version that the binary knows
	Offered   int // the newest one that its settings let the cluster rise to
	// Promised is the version without which no binary can open the member's data directory. The
	// promise holds until the member has published a later start.
	Promised int
	// Added is the number of added groups whose replicas the member runs. It is 0 if not said.
	Added int
}

// ErrOutdatedRelease refuses a peer that this build cannot work with. Unlike ErrTooOld it stops neither side,
// because the older members may be a quorum that still serves.
var ErrOutdatedRelease = errors.New("a member of a release before " + formats.OldestRelease(formats.ClusterOldestPeer) +
	" cannot run beside this release; stop all members, and upgrade them together")

// CheckRelease returns ErrOutdatedRelease unless this build can work with a binary that supports the given cluster version.
func CheckRelease(supported int) error {
	if supported < formats.ClusterOldestPeer {
		return ErrOutdatedRelease
	}
	return nil
}

func (r Release) encode() string {
	return url.Values{
		"supported": {strconv.Itoa(r.Supported)}, "offered": {strconv.Itoa(r.Offered)}, "promised": {strconv.Itoa(r.Promised)},
		"added": {strconv.Itoa(r.Added)},
	}.Encode()
}

// releaseOf reads a Release from a header. What is missing or malformed counts as not said.
func releaseOf(h http.Header) Release {
	fields, _ := url.ParseQuery(h.Get(headerRelease)) // it returns the valid fields in any case
	version := func(name string) int {
		v, err := strconv.Atoi(fields.Get(name))
		if err != nil {
			return formats.ClusterInitial
		}
		return max(v, formats.ClusterInitial)
	}
	added, _ := strconv.Atoi(fields.Get("added"))
	return Release{Supported: version("supported"), Offered: version("offered"), Promised: version("promised"), Added: added}
}

// offers reports whether an Upgrade header lists a protocol.
func offers(h http.Header, protocol string) bool {
	for _, list := range h.Values("Upgrade") {
		for offered := range strings.SplitSeq(list, ",") {
			if strings.TrimSpace(offered) == protocol {
				return true
			}
		}
	}
	return false
}

// Ask is Probe, and also returns what the member has said about itself.
func (t *Transport) Ask(ctx context.Context, member uint64) (*Claim, error) {
	conn, err := t.dial(ctx, member, false)
	if err != nil {
		return nil, err
	}
	t.cfg.Dialer.Ranks.Hear(member, conn.claim.rank)
	return conn.claim, conn.Close()
}

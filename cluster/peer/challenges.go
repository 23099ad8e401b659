package peer

import (
	"errors"
	"net/http"
	"slices"
	"sync"
)

// An HTTP proxy may pass the two requests of a handshake on different connections. So the second request repeats the
// server's nonce, and the server accepts each nonce once, on any connection. If a proxy alters a request, the
// proofs fail, which must not be mistaken for a wrong data directory.

// headerChallenge repeats the server's nonce in the second request.
const headerChallenge = "X-Witan-Challenge"

// maxChallenges is far above the number of handshakes that members have in progress.
const maxChallenges = 1024

// ErrProxied means that the two sides of a handshake have seen different messages. It says nothing about their data.
var ErrProxied = errors.New("the handshake was altered on its way, probably by an HTTP proxy in front of a peer port; " +
	"forward that port as plain TCP, or let the proxy pass requests unchanged")

// issuedNonce is shared by the list of challenges and by the connection that it was sent on, so that redeeming it
// through one also spends it for the other.
type issuedNonce struct {
	value string
	spent bool // guarded by challenges.mu
}

// challenges holds the latest nonces that were sent and not yet used.
type challenges struct {
	mu     sync.Mutex
	unused []*issuedNonce // the oldest first
}

// issue returns a new nonce. The connection remembers it too, so no flood of requests can displace the nonce of a
// member that connects directly.
func (c *challenges) issue(r *http.Request) string {
	nonce := &issuedNonce{value: newNonce()}
	swapConnNonce(r, nonce)
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.unused) == maxChallenges {
		c.unused = c.unused[1:]
	}
	c.unused = append(c.unused, nonce)
	return nonce.value
}

// redeem returns the nonce against which to verify a request.
func (c *challenges) redeem(r *http.Request) (string, error) {
	nonce := swapConnNonce(r, nil)
	repeated := r.Header.Get(headerChallenge)
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.unused, func(n *issuedNonce) bool { return n.value == repeated }); i >= 0 {
		nonce = c.unused[i]
	}
	switch {
	case nonce != nil && !nonce.spent:
		nonce.spent = true
		c.unused = slices.DeleteFunc(c.unused, func(n *issuedNonce) bool { return n.spent })
		return nonce.value, nil
	case repeated == "":
		return "", ErrProxied
	}
	return newNonce(), nil // a replay, or a nonce from before a restart: no proof can match
}

// admitIntact is admit, but does not blame a member's data for an altered handshake. A member with a new data
// directory fails only the proof of its own number, whereas an alteration breaks both proofs.
func (t *Transport) admitIntact(member uint64, c *Claim) error {
	err := t.admit(member, c)
	if errors.Is(err, ErrForeignData) && c.other != "" && !c.Knows(t.cfg.Origin.Instance) && !c.RunsFrom(t.instance(member)) {
		return ErrProxied
	}
	return err
}

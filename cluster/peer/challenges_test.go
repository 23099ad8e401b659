package peer

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
)

// A proxy that breaks the handshake must not make either side doubt its data.
func TestAlteredHandshakeAccusesNobody(t *testing.T) {
	for name, alter := range map[string]func(*http.Request){
		"the nonce is not repeated":    func(r *http.Request) { r.Header.Del(headerChallenge) },
		"the request is rewritten":     func(r *http.Request) { r.URL.RawQuery = "via=proxy" },
		"the upgrade is not passed on": func(r *http.Request) { r.Header.Del("Upgrade") },
		"the server has another nonce": func(r *http.Request) {
			r.Header.Set(headerChallenge, newNonce())
			r.Header.Del(headerOther)
		},
	} {
		t.Run(name, func(t *testing.T) {
			where := map[uint64]string{}
			a := startMember(t, alice, where)
			a.cfg.Refused = func(_ uint64, err error) { t.Errorf("it counts as a refusal: %v", err) }
			b := startMember(t, bob, where)
			b.cfg.Admit = func(member uint64, c *Claim) error {
				if !c.RunsFrom(instanceOf(member)) {
					return ErrForeignData
				}
				return nil
			}
			proxy := httptest.NewServer(&httputil.ReverseProxy{
				Transport: &http.Transport{DisableKeepAlives: true},
				Rewrite: func(r *httputil.ProxyRequest) {
					r.SetURL(&url.URL{Scheme: "http", Host: b.addr})
					alter(r.Out)
				},
			})
			defer proxy.Close()
			where[bob] = proxy.URL
			if err := a.Probe(t.Context(), bob); !errors.Is(err, ErrProxied) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestNonceIsRedeemedOnce(t *testing.T) {
	for name, order := range map[string][2]int{"its own connection first": {0, 1}, "another connection first": {1, 0}} {
		t.Run(name, func(t *testing.T) {
			var requests [2]*http.Request
			for i := range requests {
				ctx := context.WithValue(t.Context(), httpConnKey{}, &httpConn{})
				requests[i] = httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
			}
			var c challenges
			nonce := c.issue(requests[0])
			for attempt, i := range order {
				requests[i].Header.Set(headerChallenge, nonce)
				got, err := c.redeem(requests[i])
				if accepted := got == nonce; err != nil || accepted != (attempt == 0) {
					t.Errorf("attempt %d: accepted is %v, error %v", attempt, accepted, err)
				}
			}
		})
	}
}

package peer

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestAskReturnsTheRelease(t *testing.T) {
	if r := releaseOf(http.Header{}); r != (Release{1, 1, 1, 0}) {
		t.Errorf("a member that says nothing: %+v", r)
	}
	a, b := pair(t)
	later := Release{Supported: 9, Offered: 8, Promised: 7, Added: 6}
	b.cfg.Release = func() Release { return later }
	if c, err := a.Ask(t.Context(), bob); err != nil || c.Release != later {
		t.Errorf("a later release: %+v, %v", c, err)
	}
}

func TestProtocolIsNegotiated(t *testing.T) {
	b := New(Config{Cluster: testCluster, Self: bob})
	for offered, want := range map[string]int{
		"witan-raft/3":               http.StatusUnauthorized, // the handshake goes on
		"witan-raft/4, witan-raft/3": http.StatusUnauthorized,
		"witan-raft/4":               http.StatusPreconditionFailed,
		"witan-raft/30":              http.StatusPreconditionFailed,
	} {
		srv := httptest.NewUnstartedServer(nil)
		srv.Config = newHTTPServer(b)
		srv.Start()
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, srv.URL+raftPath, nil)
		req.Header.Set("Upgrade", offered)
		resp, err := srv.Client().Do(req)
		if err != nil {
			t.Fatal(err)
		}
		if resp.Body.Close(); resp.StatusCode != want {
			t.Errorf("%s: %s, want %d", offered, resp.Status, want)
		}
		srv.Close()
	}
}

func TestTooOldBinaryIsRejectedSoThatItStops(t *testing.T) {
	a, b := pair(t)
	b.cfg.Admit = func(uint64, *Claim) error { return ErrTooOld }
	if err := a.Probe(t.Context(), bob); !errors.Is(err, ErrTooOld) {
		t.Errorf("got %v", err)
	}
}

package client_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// scriptedEndpoint answers each request for /v2/keys or /v2/settings with the next step of a script:
//
//	.  the settings, after a second
//	b  a connection that breaks at once
//	l  a connection that lasts for five seconds, and breaks
//	u  a connection that stays silent, at a member that is not healthy
//	g  502 Bad Gateway
//	d  503 Service Unavailable
//	p  401 Unauthorized
//	r  a refused connection
type scriptedEndpoint struct {
	script string
	finish context.CancelFunc // it is called at the request after the last step

	ended  time.Time       // when the last step has ended
	pauses []time.Duration // after each step
}

func (e *scriptedEndpoint) RoundTrip(r *http.Request) (*http.Response, error) {
	respond := func(status int, body io.Reader) (*http.Response, error) {
		return &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(body)}, nil
	}
	if r.Header.Get("User-Agent") == client.ProbeUserAgent || r.URL.Query().Has("heartbeat") {
		return respond(http.StatusServiceUnavailable, http.NoBody)
	}
	if !e.ended.IsZero() {
		e.pauses = append(e.pauses, time.Since(e.ended))
	}
	if len(e.pauses) == len(e.script) {
		e.finish()
		return nil, context.Canceled
	}
	e.ended = time.Now()
	switch e.script[len(e.pauses)] {
	case '.':
		time.Sleep(time.Second)
		e.ended = time.Now()
		return respond(http.StatusOK, strings.NewReader(`{"view":"a","values":{}}`))
	case 'b':
		return respond(http.StatusOK, iotest.ErrReader(io.ErrUnexpectedEOF))
	case 'l':
		return respond(http.StatusOK, e.breakAfter(r.Context(), 5*time.Second))
	case 'u':
		return respond(http.StatusOK, e.breakAfter(r.Context(), time.Hour))
	case 'g':
		return respond(http.StatusBadGateway, http.NoBody)
	case 'p':
		return respond(http.StatusUnauthorized, http.NoBody)
	case 'd':
		return respond(http.StatusServiceUnavailable, http.NoBody)
	}
	return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
}

func (e *scriptedEndpoint) breakAfter(ctx context.Context, d time.Duration) io.Reader {
	body, w := io.Pipe()
	go func() {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
		e.ended = time.Now()
		w.CloseWithError(io.ErrUnexpectedEOF)
	}()
	return body
}

// checkLastPauses runs follow against each script, and checks whether the pause after its last step is that of a
// failover or that of an outage.
func checkLastPauses(t *testing.T, isFailover map[string]bool, follow func(context.Context, *client.Client)) {
	for script, want := range isFailover {
		t.Run(script, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				endpoint := &scriptedEndpoint{script: script, finish: cancel}
				follow(ctx, must(client.New(client.Config{Transport: endpoint})))
				switch pause := endpoint.pauses[len(script)-1]; {
				case want && pause > 50*time.Millisecond:
					t.Errorf("a failover has paused for %v", pause)
				case !want && pause < time.Second:
					t.Errorf("an outage has paused for only %v", pause)
				}
			})
		})
	}
}

// A watch of a quiet key receives nothing that would show that an earlier outage is over.
func TestWatchForgetsAnEarlierOutage(t *testing.T) {
	const outage = "rrrrrrr"
	isFailover := map[string]bool{"l": true, outage + "l": true, outage: false, outage + "b": false, outage + "u": false}
	checkLastPauses(t, isFailover, func(ctx context.Context, c *client.Client) {
		for _, err := range c.Watch(ctx, "/k", nil) {
			wantError(t, err, context.Canceled)
		}
	})
}

func TestSettingsFailOverBehindOneAddress(t *testing.T) {
	isFailover := map[string]bool{".b": true, ".g": true, ".g.g": true, ".gg": false, ".d": false, ".p": false, ".r": false}
	checkLastPauses(t, isFailover, func(ctx context.Context, c *client.Client) {
		for range c.FollowSettings(ctx, "/app", nil) { //nolint:errcheck // the script causes the failures
			continue
		}
	})
}

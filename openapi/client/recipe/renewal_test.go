package recipe

import (
	"context"
	"io"
	"net/http"
	"net/http/httptrace"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// renewers hold something with the default TTL until ctx ends.
var renewers = map[string]func(context.Context, *client.Client){
	"lease": func(ctx context.Context, c *client.Client) {
		lease := must(terms(c, "/locks/a", DefaultTTL, "").Join(ctx, ""))
		<-ctx.Done()
		lease.Detach()
	},
	"registration": func(ctx context.Context, c *client.Client) {
		_ = must(Registry{Client: c, Dir: "/services/web"}.registration("a:1", Attributes{})).keep(ctx, 1)
	},
}

// scriptedMember accepts every write, and reports no change. Each renewal meets the next step of its script:
// "." succeeds, "b" breaks the connection, and "r" refuses it.
type scriptedMember struct {
	script   string
	renewals []time.Time
	finish   context.CancelFunc // it is called after the last step
}

func (m *scriptedMember) RoundTrip(r *http.Request) (*http.Response, error) {
	_ = r.ParseForm()
	const body = `{"node":{"key":"/k","createdIndex":1}}`
	switch {
	case r.Form.Has("wait"), r.URL.Path == "/health":
		<-r.Context().Done()
		return nil, r.Context().Err()
	case r.Form.Has("refresh"):
		if err := m.renew(r); err != nil {
			return nil, err
		}
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func (m *scriptedMember) renew(r *http.Request) error {
	step := m.script[len(m.renewals)]
	m.renewals = append(m.renewals, time.Now())
	if len(m.renewals) == len(m.script) {
		m.finish()
	}
	switch step {
	case 'b':
		return io.ErrUnexpectedEOF
	case 'r':
		httptrace.ContextClientTrace(r.Context()).GetConn("")
		return syscall.ECONNREFUSED
	}
	return nil
}

func TestPauseAfterAFailedRenewal(t *testing.T) {
	// Each pause is "-" if it is short enough for a failover, "b" if it backs off, and "p" if it is the period.
	for _, tc := range []struct{ name, script, pauses string }{
		{"a member crashes", "b.", "-"},
		{"a second member crashes later", "b.b.", "-p-"},
		{"all members are down", "rrr.", "bbb"},
		{"all members crash", "brr.", "-bb"},
		{"every connection breaks", "bbb.", "-bb"},
	} {
		for kind, hold := range renewers {
			t.Run(kind+"/"+tc.name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
					defer cancel()
					member := &scriptedMember{script: tc.script, finish: cancel}
					hold(ctx, must(client.New(client.Config{Transport: member})))
					if got := classifyPauses(member.renewals); got != tc.pauses {
						t.Errorf("the pauses are %q, want %q", got, tc.pauses)
					}
				})
			})
		}
	}
}

func classifyPauses(attempts []time.Time) (classes string) {
	for i := 1; i < len(attempts); i++ {
		switch pause := attempts[i].Sub(attempts[i-1]); {
		case pause <= 50*time.Millisecond:
			classes += "-"
		case pause >= DefaultTTL/4:
			classes += "p"
		case pause >= 400*time.Millisecond:
			classes += "b"
		default:
			classes += "?"
		}
	}
	return classes
}

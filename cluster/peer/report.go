package peer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// A member tells another how it is with POST /report. What it says is not this package's business.

const (
	reportPath = "/report"
	// maxReport limits a report, in bytes.
	maxReport = 8 << 20
)

// ErrNotServing means that a member gives no report, because it does not serve clients yet.
var ErrNotServing = errors.New("it does not serve clients yet")

// FetchReport returns what Info.Report of another member returns. It asks at all the member's peer
// URLs at once, so that one which swallows packets does not use up ctx.
func (t *Transport) FetchReport(ctx context.Context, member uint64) ([]byte, error) {
	return t.fetch(ctx, member, reportPath, t.admit)
}

// fetch is the client of serveMembers.
func (t *Transport) fetch(ctx context.Context, member uint64, request string, admit func(uint64, *Claim) error) ([]byte, error) {
	urls := t.cfg.Addresses(member)
	if len(urls) == 0 {
		return nil, fmt.Errorf("%w: %x", errNoAddress, member)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	reports, failures := make([][]byte, len(urls)), make([]error, len(urls))
	done := make(chan int, len(urls))
	for i, u := range urls {
		go func() {
			reports[i], failures[i] = t.fetchAt(ctx, member, u, request, admit)
			done <- i
		}()
	}
	for range urls {
		if i := <-done; failures[i] == nil || errors.Is(failures[i], ErrNotServing) {
			return reports[i], failures[i]
		}
	}
	return nil, failures[0]
}

// fetchAt never quotes a body in an error: clients see the error, and any server may respond at a URL.
func (t *Transport) fetchAt(ctx context.Context, member uint64, peerURL, request string, admit func(uint64, *Claim) error) ([]byte, error) {
	c, err := t.search(ctx, peerURL, member, http.MethodPost, request, http.Header{}, func(c *call) (bool, error) {
		err := checkReporter(c, member, admit)
		return err == nil, err
	})
	switch {
	case errors.Is(err, errOtherServer):
		return nil, fmt.Errorf("peer: %w at %s", errOtherServer, peerURL)
	case err != nil:
		return nil, err
	}
	defer c.conn.Close()
	defer context.AfterFunc(ctx, func() { c.conn.Close() })()
	if c.resp.StatusCode == http.StatusNoContent {
		return nil, ErrNotServing
	}
	report, err := io.ReadAll(http.MaxBytesReader(nil, c.resp.Body, maxReport))
	if err != nil {
		return nil, fmt.Errorf("peer: %s: %w", peerURL, err)
	}
	return report, nil
}

// checkReporter returns nil if a response to fetch comes from the member.
func checkReporter(c *call, member uint64, admit func(uint64, *Claim) error) error {
	switch status := c.resp.StatusCode; {
	case status == http.StatusNotFound:
		return errOtherServer
	case Data(c.resp.Header.Get(headerData)) == DataNone:
		return ErrNoData
	case status != http.StatusOK && status != http.StatusNoContent:
		return fmt.Errorf("it refuses this member with status %d", status)
	}
	claim, err := c.transcript.claim(c.resp.Header)
	if err != nil || admit(member, claim) != nil {
		return errOtherServer
	}
	return nil
}

// serveReport responds to POST /report.
func serveReport(t *Transport, report func(context.Context) []byte) http.HandlerFunc {
	return serveMembers(t, t.admit, func(r *http.Request, _ uint64) []byte {
		if report == nil {
			return nil
		}
		return report(r.Context())
	})
}

// serveMembers responds to members that have proved their data directory.
func serveMembers(t *Transport, admit func(uint64, *Claim) error, respond func(r *http.Request, member uint64) []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		sender, err := t.challenge(w, r)
		if sender == nil && err == nil {
			return
		}
		if err != nil || sender.to != t.cfg.Self || !sender.claim.RunsFrom(t.instance(sender.from)) || admit(sender.from, sender.claim) != nil {
			http.Error(w, "only the members of this cluster get a report", http.StatusForbidden)
			return
		}
		setBusy(r, true)
		defer setBusy(r, false)
		body := respond(r, sender.from)
		t.signResponse(sender, w.Header())
		if body == nil {
			w.WriteHeader(http.StatusNoContent)
			return
		}
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout)) // fails only without a connection
		_, _ = w.Write(body)
	}
}

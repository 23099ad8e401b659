package procs

import (
	"context"
	"debug/buildinfo"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/internal/secure"
)

// seamVariable tells a member the address on which to serve its Seam.
const seamVariable = "TORTURE_LISTEN"

// HasSeam reports whether a binary was built with -tags torture.
func HasSeam(binary string) bool {
	info, err := buildinfo.ReadFile(binary)
	if err != nil {
		return false
	}
	for _, s := range info.Settings {
		if s.Key == "-tags" {
			for tag := range strings.SplitSeq(s.Value, ",") {
				if tag == "torture" {
					return true
				}
			}
		}
	}
	return false
}

// Seam is the URL of a member's fault-injection interface (cmd/witan/seam_torture.go), or "" for a
// release build. It is safe for concurrent use.
type Seam string

// Clock describes the error of a member's clock. The zero value is a correct clock.
type Clock struct {
	Offset time.Duration
	Drift  float64       // 0.05 is 5 % fast
	Strobe time.Duration // if not 0, the offset is switched off and on at this interval
}

// SetClock sets the error of the clock named by which, "wall" or "stopwatch". It returns the same
// as Off.
func (s Seam) SetClock(ctx context.Context, which string, c Clock) (wall, stopwatch float64, err error) {
	var off struct{ Wall, Stopwatch float64 }
	err = s.call(ctx, http.MethodPost, "/clock", url.Values{
		"which": {which}, "offset": {c.Offset.String()}, "rate": {fmt.Sprint(1 + c.Drift)}, "strobe": {c.Strobe.String()},
	}, &off)
	return off.Wall, off.Stopwatch, err
}

// Off returns the current errors of the wall clock and the stopwatch, in seconds.
func (s Seam) Off(ctx context.Context) (wall, stopwatch float64, err error) {
	var off struct{ Wall, Stopwatch float64 }
	err = s.call(ctx, http.MethodGet, "/clock", nil, &off)
	return off.Wall, off.Stopwatch, err
}

// Lead makes the member the leader of a group, and waits until it is.
func (s Seam) Lead(ctx context.Context, group int) error {
	return s.call(ctx, http.MethodPost, "/lead", url.Values{"group": {fmt.Sprint(group)}}, nil)
}

// Snapshot takes a snapshot of a group and discards the log before it. It returns the raft index of
// the snapshot, or 0 if nothing had changed.
func (s Seam) Snapshot(ctx context.Context, group int) (uint64, error) {
	var taken struct{ Index uint64 }
	err := s.call(ctx, http.MethodPost, "/snapshot", url.Values{"group": {fmt.Sprint(group)}}, &taken)
	return taken.Index, err
}

// Runtime returns the number of goroutines, and the heap size in bytes after a garbage collection.
func (s Seam) Runtime(ctx context.Context) (goroutines, heap int, err error) {
	var r struct{ Goroutines, Heap int }
	err = s.call(ctx, http.MethodGet, "/runtime", nil, &r)
	return r.Goroutines, r.Heap, err
}

// seamTimeout limits a call, because injecting a fault must be quick.
const seamTimeout = time.Second

func (s Seam) call(ctx context.Context, method, path string, query url.Values, into any) error {
	if s == "" {
		return errNoSeam
	}
	ctx, cancel := context.WithTimeout(ctx, seamTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, string(s)+path+"?"+query.Encode(), nil)
	if err != nil {
		return fmt.Errorf("procs: %w", err)
	}
	resp, err := oneShotClient().Do(req)
	if err != nil {
		return fmt.Errorf("procs: %w", err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return fmt.Errorf("procs: %s: %w", path, err)
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("procs: %s: %s", path, strings.TrimSpace(string(text)))
	}
	if into == nil {
		return nil
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("procs: %s: %w", path, err)
	}
	return nil
}

// oneShotClient returns a client that keeps no idle connections, which would distort the count of a
// member's file descriptors.
func oneShotClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: secure.ClientTLS()}}
}

var errNoSeam = errors.New("procs: the server was not built with -tags torture")

package nameserver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/route"
)

const (
	// pollTime is how long a member holds a poll, and pollGrace the time that it then has to respond.
	pollTime  = 30 * time.Second
	pollGrace = 10 * time.Second

	// wholeInterval is the time after which all services are fetched again. Only then can a member reject a
	// listing that has grown too large, or show keys that an earlier release has read in another way.
	wholeInterval = 10 * time.Minute

	maxErrorBytes = 512 // of a member's rejection, for the log
)

// pollSource follows /v2/services by long polls, which ask for only the services that have changed. The member
// sends all if it cannot tell.
type pollSource struct {
	transport      http.RoundTripper
	user, password string
	wait           url.Values // the parameters that wait for a change of the last listing; nil if there is none

	wholeAt   time.Time // when the last whole listing came
	clusterID string    // of that listing; the indexes of another cluster say nothing about it
}

// NewPollSource returns the Source of a gateway, whose transport chooses the member. An empty user means guests.
func NewPollSource(transport http.RoundTripper, user, password string) Source {
	return &pollSource{transport: transport, user: user, password: password}
}

// Next implements Source.
func (p *pollSource) Next(ctx context.Context, confirmAfter time.Duration) (Snapshot, error) {
	timeout := min(cmp.Or(confirmAfter, pollTime), pollTime)
	ctx, cancel := context.WithTimeout(ctx, timeout+pollGrace)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, route.Services, nil)
	if err != nil {
		return Snapshot{}, err
	}
	query := url.Values{}
	if p.wait != nil {
		query, p.wait = p.wait, nil
	}
	query.Set("maxStale", "0") // Config.MaxStale decides how old the records may be
	if confirmAfter > 0 {
		query.Set("quorum", "true")
	}
	req.URL.RawQuery = query.Encode()
	req.Header.Set("Via", "1.1 witan-dns") // or a member would take the gateway's certificate for the user
	if p.user != "" {
		req.SetBasicAuth(p.user, p.password)
	}
	snapshot := Snapshot{Remote: true, AsOf: time.Now()} // the member does not say when its wait ended
	resp, err := p.transport.RoundTrip(req)
	if err != nil {
		return Snapshot{}, err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusServiceUnavailable && query.Has("view") {
		// The member may be behind. Ask for the whole list at once, but still for none older than the last.
		p.wait = url.Values{"wait": {"true"}, "waitIndex": query["waitIndex"], "view": query["view"], "timeout": {"0"}}
	}
	if resp.StatusCode != http.StatusOK {
		return Snapshot{}, p.errorOf(resp)
	}
	if err := json.NewDecoder(resp.Body).Decode(&snapshot.Listing); err != nil {
		return Snapshot{}, fmt.Errorf("reading %s: %w", route.Services, err)
	}
	_, _ = io.Copy(io.Discard, resp.Body) // the final newline, so that the connection is used again
	if id := resp.Header.Get("X-Etcd-Cluster-Id"); !snapshot.Partial {
		p.wholeAt, p.clusterID = time.Now(), id
	} else if id != p.clusterID {
		return Snapshot{}, errors.New("the members belong to another cluster now")
	}
	p.wait = url.Values{
		"wait": {"true"}, "waitIndex": {strconv.FormatUint(snapshot.Index+1, 10)}, "view": {snapshot.View}, "timeout": {timeout.String()},
		"partial": {strconv.FormatBool(time.Since(p.wholeAt) < wholeInterval)},
	}
	return snapshot, nil
}

// errorOf returns the error for a response that is not a listing.
func (p *pollSource) errorOf(resp *http.Response) error {
	body, _ := io.ReadAll(io.LimitReader(resp.Body, maxErrorBytes)) // the status alone will do
	response := fmt.Sprintf("a member answered %s: %s", resp.Status, strings.TrimSpace(string(body)))
	if resp.StatusCode == http.StatusUnauthorized || resp.StatusCode == http.StatusForbidden {
		return rejectedUser(p.user, "cannot sign in or may read no service; "+response)
	}
	return fmt.Errorf("%s: %s", route.Services, response)
}

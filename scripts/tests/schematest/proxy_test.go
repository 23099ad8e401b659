package schematest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/openapi/openapitest"
)

const (
	// hangLimit is far above the server's own time-outs, so that a busy machine causes no finding.
	hangLimit = time.Minute
	// waitLimit is how long the proxy stays connected for a request that asks for a long wait.
	waitLimit = 100 * time.Millisecond
)

// proxy forwards requests to a member, and records what is wrong with the responses.
type proxy struct {
	member    string // its client URL
	hangLimit time.Duration
	transport http.Transport

	mu        sync.Mutex
	checked   map[string]int    // the number of responses, by operation ID
	succeeded map[string]int    // the same for the statuses below 400
	findings  map[string]string // the first example, by operation ID and status
}

func newProxy(member string) *proxy {
	return &proxy{
		member: member, hangLimit: hangLimit,
		checked: map[string]int{}, succeeded: map[string]int{}, findings: map[string]string{},
	}
}

func (p *proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r.Header.Del("Accept-Encoding") // the transport then asks for gzip itself, and decodes the response
	resp := p.exchange(r, string(body))

	// Most generated requests have several wrong or contradictory parameters, and would test only the first check.
	// So the proxy repeats a rejected request with fewer and fewer parameters.
	last := resp
	for last.Status == http.StatusBadRequest && dropParameter(r, string(last.Body)) {
		last = p.exchange(r, string(body))
	}

	maps.Copy(w.Header(), resp.Header)
	w.WriteHeader(resp.Status)
	_, _ = w.Write(resp.Body)
}

// exchange sends a request to the member and checks the response. Without a response, it returns a substitute.
func (p *proxy) exchange(r *http.Request, body string) openapitest.Response {
	req := openapitest.Request{Method: r.Method, Target: r.URL.RequestURI(), Body: body}
	for name := range r.Header {
		req.Header = append(req.Header, name+": "+r.Header.Get(name))
	}
	operation := openapitest.OperationID(req)
	if leftOut[operation] != "" { // a path parameter, as in /v3/{call}, can lead to another operation
		return openapitest.Response{Status: http.StatusForbidden}
	}

	waits := asksForLongWait(operation, r.URL.Query())
	limit := p.hangLimit
	if waits {
		limit = waitLimit
	}
	ctx, cancel := context.WithTimeout(r.Context(), limit)
	defer cancel()
	resp, err := p.forward(ctx, req, r.Header)
	if waits && errors.Is(err, context.DeadlineExceeded) {
		return openapitest.Response{Status: http.StatusRequestTimeout}
	}
	if err != nil {
		p.addFinding(operation, req, resp, fmt.Errorf("no complete response: %w", err))
		return openapitest.Response{Status: http.StatusBadGateway}
	}
	p.check(operation, req, resp)
	return resp
}

func (p *proxy) forward(ctx context.Context, req openapitest.Request, header http.Header) (openapitest.Response, error) {
	r, err := http.NewRequestWithContext(ctx, req.Method, p.member+req.Target, strings.NewReader(req.Body))
	if err != nil {
		return openapitest.Response{}, err
	}
	r.Header = header.Clone()
	resp, err := p.transport.RoundTrip(r)
	if err != nil {
		return openapitest.Response{}, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return openapitest.Response{Status: resp.StatusCode, Header: resp.Header, Body: body}, err
}

func (p *proxy) check(operation string, req openapitest.Request, resp openapitest.Response) {
	if resp.Status == http.StatusInternalServerError && !failsAsInEtcd(operation, resp.Body) {
		p.addFinding(operation, req, resp, errors.New("an internal server error"))
	} else if err := openapitest.CheckResponse(req, resp); err != nil {
		p.addFinding(operation, req, resp, err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.checked[operation]++
	if resp.Status < http.StatusBadRequest {
		p.succeeded[operation]++
	}
}

func (p *proxy) addFinding(operation string, req openapitest.Request, resp openapitest.Response, problem error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	kind := fmt.Sprint(operation, " ", resp.Status)
	example := fmt.Sprintf("%.600v\nrequest: %s %.600s %.600q %.600q\nresponse: %.600q",
		problem, req.Method, req.Target, req.Header, req.Body, resp.Body)
	p.findings[kind] = cmp.Or(p.findings[kind], example)
}

// asksForLongWait reports whether the document allows the server to keep a request waiting for more than a second.
// Any other request that does not end is a hang.
func asksForLongWait(operation string, query url.Values) bool {
	switch operation {
	case "getTraffic":
		return !isShort(query.Get("duration"))
	case "getProfile", "headProfile":
		return query.Has("seconds")
	}
	wait, _ := strconv.ParseBool(query.Get("wait"))
	waits := wait || query.Has("minIndex") || operation == "awaitBarrier"
	return waits && !isShort(query.Get("timeout"))
}

func isShort(duration string) bool {
	d, err := time.ParseDuration(duration)
	return err == nil && d > 0 && d <= time.Second
}

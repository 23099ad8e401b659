package gateway

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"

	"github.com/rs/zerolog"
)

// errNoEndpoints says that no member is known yet.
var errNoEndpoints = errors.New("proxy: zero endpoints currently available")

// unreachableError says that none of the members that were tried can be reached.
type unreachableError struct{ tried int }

func (e *unreachableError) Error() string {
	return fmt.Sprintf("proxy: unable to get response from %d endpoint(s)", e.tried)
}

// unknownOutcomeError says that a write was sent and its answer did not come.
type unknownOutcomeError struct {
	member string
	err    error
}

func (e *unknownOutcomeError) Error() string {
	return fmt.Sprintf("proxy: no answer came from %s after the request was sent: it may have been done or not, "+
		"so look before sending it again", e.member)
}

func (e *unknownOutcomeError) Unwrap() error { return e.err }

// forwarder sends a request to the first member in the line that answers.
type forwarder struct {
	endpoints *endpointList
	inflight  *inflight
	transport http.RoundTripper
	onFailure func() // called when a member has failed
	log       zerolog.Logger
}

// RoundTrip implements http.RoundTripper. The request's body is sent as often
// as it must be, so it must have GetBody. The answer to a watch goes on at
// another member when its own fails.
func (f *forwarder) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, member, err := f.send(req, f.endpoints.candidates())
	if err == nil && isOpenWatch(req, resp) {
		resp.Body = newWatchBody(f, req, resp, member)
	}
	return resp, err
}

// send returns the answer of the first of the candidates that gives one.
//
// A read that failed goes to the next member. A write does only if it did not
// leave: no connection, or one that broke before the head was written, without
// which no server begins. After that nobody knows. What a member declines goes to the
// next one, too; its answer says why, and is the client's if there is no other.
func (f *forwarder) send(req *http.Request, candidates []url.URL) (*http.Response, url.URL, error) {
	if len(candidates) == 0 {
		return nil, url.URL{}, errNoEndpoints
	}
	var refusal *http.Response // the last one
	var from url.URL
	for _, member := range candidates {
		resp, sent, err := f.attempt(req, member)
		if err == nil && declined(resp) {
			f.markFailed(member, errDeclined)
			closeResponse(refusal)
			refusal, from = resp, member
			continue
		}
		if err != nil && req.Context().Err() == nil { // or the client is gone, or we are; the member has no part in it
			f.markFailed(member, err)
			if !sent || isSafeMethod(req.Method) {
				continue
			}
			err = &unknownOutcomeError{member: member.String(), err: err}
		}
		closeResponse(refusal)
		return resp, member, err
	}
	if refusal != nil {
		return refusal, from, nil
	}
	return nil, url.URL{}, &unreachableError{tried: len(candidates)}
}

// closeResponse closes an answer that is not passed on, if there is one.
func closeResponse(resp *http.Response) {
	if resp != nil {
		_ = resp.Body.Close() // nobody reads it
	}
}

// errDeclined says that a member has done nothing of what was asked.
var errDeclined = errors.New("the member cannot serve this now")

// declined reports whether a member has done nothing and asks to be left alone
// for a while: it starts, or is short of memory for large answers.
func declined(resp *http.Response) bool {
	return (resp.StatusCode == http.StatusServiceUnavailable || isEventStream(resp)) && resp.Header.Get("Retry-After") != ""
}

// markFailed sends a member to the end of the line. Whether it is well again, and
// that it is not, is found out and logged by keepHealthy.
func (f *forwarder) markFailed(member url.URL, err error) {
	f.log.Debug().Err(err).Str("member", member.String()).Msg("a member did not answer")
	f.endpoints.fail(member)
	f.onFailure()
}

// isSafeMethod reports whether a request changes nothing.
func isSafeMethod(method string) bool {
	return method == http.MethodGet || method == http.MethodHead || method == http.MethodOptions
}

// attempt sends the request to one member. sent is false if it certainly did
// not get there.
func (f *forwarder) attempt(req *http.Request, member url.URL) (resp *http.Response, sent bool, err error) {
	var head atomic.Bool // was written
	trace := &httptrace.ClientTrace{
		// An idle connection that the member has closed meanwhile makes
		// net/http take another, if nothing or only a read was written to it.
		GotConn:      func(httptrace.GotConnInfo) { head.Store(false) },
		WroteHeaders: func() { head.Store(true) },
	}
	ctx, end := context.WithCancelCause(httptrace.WithClientTrace(req.Context(), trace))
	e := &exchange{member: member, cancel: end, movable: isSafeMethod(req.Method)}
	f.inflight.add(e)
	out := req.WithContext(ctx)
	target := *req.URL
	target.Scheme, target.Host = member.Scheme, member.Host
	out.URL = &target
	if req.GetBody != nil {
		if out.Body, err = req.GetBody(); err != nil {
			f.inflight.remove(e)
			return nil, false, err
		}
	}
	if resp, err = f.transport.RoundTrip(out); err != nil {
		f.inflight.remove(e)
		return nil, head.Load(), err
	}
	if !isOpenWatch(req, resp) {
		f.inflight.pin(e)
	}
	resp.Body = &responseBody{resp.Body, func() { f.inflight.remove(e) }}
	return resp, true, nil
}

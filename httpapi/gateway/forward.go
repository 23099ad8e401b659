package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

// errNoEndpoints means that no member is known yet.
var errNoEndpoints = errors.New("proxy: zero endpoints currently available")

// errWaitBroken means that a member has failed during a request that waitsFromNow.
var errWaitBroken = errors.New("proxy: the member has failed during the wait, and changes may have been missed: " +
	"only a wait from a given position can go on at another member")

// unreachableError means that every member was tried and none responded.
type unreachableError struct {
	tried     int
	rejection error // the last one over a certificate, or of a gRPC call, or nil
}

func (e *unreachableError) Error() string {
	text := fmt.Sprintf("proxy: unable to get response from %d endpoint(s)", e.tried)
	if e.rejection != nil {
		text += ": " + e.rejection.Error()
	}
	return text
}

// unknownOutcomeError means that a write was sent and no response came. It may have been applied.
type unknownOutcomeError struct {
	member string
	err    error
}

func (e *unknownOutcomeError) Error() string {
	return fmt.Sprintf("proxy: no answer came from %s after the request was sent: it may have been done or not, "+
		"so look before sending it again", e.member)
}

func (e *unknownOutcomeError) Unwrap() error { return e.err }

// forwarder is an http.RoundTripper that tries the endpoints in order.
type forwarder struct {
	endpoints *endpointList
	inflight  *inflight
	transport http.RoundTripper
	onFailure func() // called when a member has failed
	log       zerolog.Logger
}

// RoundTrip implements http.RoundTripper. A request with a body of known length must have GetBody,
// because it may be sent several times. The body of a v2 watch resumes at another member if its member fails.
func (f *forwarder) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, member, err := f.send(req, f.endpoints.candidates())
	if err == nil && isOpenWatch(req, resp) && !route.Of(req).V3 {
		resp.Body = newWatchBody(f, req, resp, member)
	}
	return resp, err
}

// send tries the candidates in order, and returns the first response and its member.
//
// A request is retried at the next member if it was declined, if its header was not written, because a server
// cannot act without that, or if repeat.go allows it. If no member accepts it, the last rejection is returned,
// since it gives the reason.
func (f *forwarder) send(req *http.Request, candidates []url.URL) (*http.Response, url.URL, error) {
	if len(candidates) == 0 {
		return nil, url.URL{}, errNoEndpoints
	}
	var rejection *http.Response // the last one
	var from url.URL
	unreachable := &unreachableError{tried: len(candidates)}
	once := req.ContentLength < 0 // its body is not kept
	for _, member := range candidates {
		resp, sent, err := f.attempt(req, member)
		if err == nil && declined(req, resp) {
			f.markFailed(member, errDeclined)
			closeResponse(rejection)
			if rejection, from = resp, member; once {
				break
			}
			continue
		}
		if err != nil && req.Context().Err() == nil { // a canceled request is not the member's failure
			f.markFailed(member, err)
			if advised := certificateError(err); advised != nil {
				unreachable.rejection, sent = advised, false
			}
			switch {
			case sent && waitsFromNow(req):
				err = errWaitBroken
			case sent && (once || !harmless(req)):
				err = &unknownOutcomeError{member: member.String(), err: err}
			default:
				continue
			}
		}
		closeResponse(rejection)
		return resp, member, err
	}
	if rejection != nil {
		return rejection, from, nil
	}
	return nil, url.URL{}, unreachable
}

// closeResponse closes a response that is not passed on. resp may be nil.
func closeResponse(resp *http.Response) {
	if resp != nil {
		_ = resp.Body.Close()
	}
}

// errDeclined is logged for a member that has declined a request.
var errDeclined = errors.New("the member cannot serve this now")

// markFailed moves a member to the end of the list and triggers a health check. healthLoop logs the
// changes of its health.
func (f *forwarder) markFailed(member url.URL, err error) {
	f.log.Debug().Err(err).Str("member", member.String()).Msg("a member did not answer")
	f.endpoints.fail(member)
	f.onFailure()
}

// attempt sends the request to one member. sent is false if the member certainly did
// not receive it.
func (f *forwarder) attempt(req *http.Request, member url.URL) (resp *http.Response, sent bool, err error) {
	var head atomic.Bool // the request header was written
	ctx, end := context.WithCancelCause(req.Context())
	trace := &httptrace.ClientTrace{
		// If a connection that was used before breaks, net/http retries on another one, provided
		// that nothing was written or the request is a read.
		GotConn: func(httptrace.GotConnInfo) {
			if head.Load() && waitsFromNow(req) {
				end(errWaitBroken)
			} else {
				head.Store(false)
			}
		},
		WroteHeaders: func() { head.Store(true) },
	}
	e := &exchange{member: member, cancel: end, movable: harmless(req)}
	f.inflight.add(e)
	out := req.WithContext(httptrace.WithClientTrace(ctx, trace))
	target := *req.URL
	target.Scheme = member.Scheme
	_, target.Host = unixsocket.Address(&member)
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
	if socket, ok := resp.Body.(io.ReadWriteCloser); ok && resp.StatusCode == http.StatusSwitchingProtocols {
		context.AfterFunc(ctx, func() { _ = socket.Close(); f.inflight.remove(e) }) // ctx ends with the handler at the latest
		return resp, true, nil
	}
	if !isOpenWatch(req, resp) {
		f.inflight.pin(e)
	}
	resp.Body = &responseBody{resp.Body, func() { f.inflight.remove(e) }}
	return resp, true, nil
}

package relay

import (
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"strconv"
	"sync"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/httpapi/internal/transport/clientconn"
	"github.com/witan-kv/witan/internal/apierror"
)

const (
	// uncountedBody is about the memory of a body that its server does not count. Over HTTP/1.1 the limit of
	// connections bounds it.
	uncountedBody = 192 << 10

	// copyBytes is the buffer that every open response keeps.
	copyBytes = 8 << 10

	// Repeatable is the message with which etcd's Go client repeats a write that was rejected as Unavailable.
	Repeatable = "there is no connection available"
)

// serveOther passes a request of HTTP/2 to the server of HTTP/1.1.
func (rl *Relay) serveOther(w http.ResponseWriter, r *http.Request) {
	defer clientconn.ProbeWaiter(r)() // its server sees only a pipe
	var body io.ReadCloser
	if r.ContentLength != 0 {
		share := rl.uploads.Share(rl.config.Memory)
		if !reserveBody(r, &share) {
			reply.Reject(w, r, apierror.New(apierror.Unavailable, budget.ErrExhausted.Error()).Retry(reply.MemoryRetry))
			return
		}
		body = closingBody{r.Body, sync.OnceFunc(share.Close)}
		defer body.Close()
	}
	resp, err := rl.toHTTP.RoundTrip(outgoing(r.Context(), r, body))
	if err != nil {
		panic(http.ErrAbortHandler) // as the server has done
	}
	defer resp.Body.Close()
	w.Header()["Content-Type"] = nil // is not guessed
	maps.Copy(w.Header(), resp.Header)
	w.Header().Del("Connection")
	w.WriteHeader(resp.StatusCode)
	if rl.copyBody(w, r, resp) != nil {
		panic(http.ErrAbortHandler)
	}
	setTrailer(w, resp.Trailer)
}

// reserveBody takes the memory for passing r's body on. A body that may be long queues for it. Otherwise a burst
// would fill the budget with bodies that all wait for more memory at their server.
func reserveBody(r *http.Request, share *budget.QueuedShare) bool {
	if r.ContentLength > budget.Window || r.ContentLength < 0 && !route.Of(r).Streams {
		return share.Admit(r.Context(), uncountedBody)
	}
	return share.Take(uncountedBody)
}

// serveCall passes a call to the server of gRPC.
func (rl *Relay) serveCall(w http.ResponseWriter, r *http.Request) {
	if clientconn.Grants(route.OfCall(r.URL.Path)) {
		defer clientconn.Probe(httpserver.ConnOf(r))()
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	body, reusable := r.Body, func() bool { return true }
	if r.ProtoMajor == 1 {
		duplex := newDuplexBody(w, r, cancel)
		defer duplex.finish()
		body, reusable = duplex, duplex.settle
	}
	resp, err := rl.toGRPC.RoundTrip(outgoing(ctx, r, body))
	w.Header().Set("Content-Type", "application/grpc")
	if !reusable() {
		w.Header().Set("Connection", "close") // the rest of the body must not be taken for a request
	}
	if err != nil {
		rl.endCall(w, r, unavailable(err))
		return
	}
	defer resp.Body.Close()
	if resp.Header["Grpc-Status"] != nil { // the header is the trailer too, which HTTP/1.1 cannot express
		resp.Header.Del("Content-Type")
		rl.endCall(w, r, resp.Header)
		return
	}
	maps.Copy(w.Header(), resp.Header)
	switch err := rl.copyBody(w, r, resp); {
	case err == nil:
		setTrailer(w, resp.Trailer)
	case errors.Is(err, errClientGone):
		panic(http.ErrAbortHandler)
	default:
		setTrailer(w, unavailable(err))
	}
}

// endCall ends a call without a response.
func (rl *Relay) endCall(w http.ResponseWriter, r *http.Request, trailer http.Header) {
	_ = rl.send(w, r, nil, false) // the client may be gone
	setTrailer(w, trailer)
}

// unavailable returns the trailer of a call whose pipe has failed.
func unavailable(err error) http.Header {
	message := "the call was interrupted"
	if errors.Is(err, errClosing) {
		message = Repeatable
	}
	return http.Header{"Grpc-Status": {strconv.Itoa(int(codes.Unavailable))}, "Grpc-Message": {message}}
}

func setTrailer(w http.ResponseWriter, trailer http.Header) {
	for name, values := range trailer {
		w.Header()[http.TrailerPrefix+name] = values
	}
}

// outgoing returns r as a transport sends it.
func outgoing(ctx context.Context, r *http.Request, body io.ReadCloser) *http.Request {
	c, target := clientOf(r), *r.URL
	target.Scheme, target.Host = "http", c.host()
	out := &http.Request{Method: r.Method, URL: &target, Host: r.Host, Header: r.Header.Clone(), Body: body, ContentLength: r.ContentLength}
	out.Header.Del("Connection")
	out.Header["User-Agent"] = r.Header["User-Agent"] // none is added
	return out.WithContext(context.WithValue(ctx, client{}, c))
}

var errClientGone = errors.New("the client does not read")

// copyBody sends the body of resp as it comes. The header of a stream goes at once.
func (rl *Relay) copyBody(w http.ResponseWriter, r *http.Request, resp *http.Response) error {
	backup := resp.StatusCode == http.StatusOK && (route.OfCall(r.URL.Path).Backup || route.Of(r).Backup)
	if resp.ContentLength < 0 && rl.send(w, r, nil, false) != nil {
		return errClientGone
	}
	for buffer := make([]byte, copyBytes); ; {
		n, err := resp.Body.Read(buffer)
		switch {
		case n > 0 && rl.send(w, r, buffer[:n], backup) != nil:
			return errClientGone
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}

// send writes p, and fails if the client does not read the response to r.
func (rl *Relay) send(w http.ResponseWriter, r *http.Request, p []byte, backup bool) error {
	client := http.NewResponseController(w)
	var turns *clientconn.Turns
	if conn, shared := httpserver.ConnOf(r).(Conn); shared {
		turns = conn.Turns()
	} else {
		turns = new(clientconn.Turns) // in HTTP/1.1 there is no turn to wait for
	}
	timeout := rl.config.Limits.WriteTimeout
	if backup {
		timeout *= route.BackupTimeouts
		turns.Backup.Store(true)
		_ = client.SetWriteDeadline(time.Now().Add(timeout)) // replaces the write timeout of HTTP/1.1
	}
	defer turns.Begin(timeout, func() {
		_ = client.SetWriteDeadline(time.Unix(1, 0)) // if that fails, the write does
	}).End()
	_, err := w.Write(p)
	return errors.Join(err, client.Flush())
}

// closingBody is the body of a request of HTTP/2 that holds memory until it is closed.
type closingBody struct {
	io.ReadCloser
	release func()
}

func (b closingBody) Close() error {
	b.release()
	return b.ReadCloser.Close()
}

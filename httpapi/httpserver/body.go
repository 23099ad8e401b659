package httpserver

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// MaxBodyBytes is the default limit of a request body (docs/internals/v2-contract.md §1.3).
const MaxBodyBytes = 10 << 20

const (
	// A body has defaultGrace to arrive, and one more second for every minRate bytes received.
	defaultGrace = 30 * time.Second
	minRate      = 32 << 10
)

// Receiver reads request bodies into memory before their handlers run. The zero
// Receiver is ready for use.
type Receiver struct {
	// Grace is the time that every body gets to arrive; 0 means 30 s. Each 32 KiB
	// received add a second.
	Grace time.Duration

	// MaxBytes is the longest body; 0 means MaxBodyBytes.
	MaxBytes int

	// Memory accounts for large bodies until their requests are served. Nil means no limit.
	Memory *budget.Budget

	// Waiting accounts for the large bodies that wait for Memory. Nil means no limit.
	Waiting Holder

	queue budget.Queue
}

// Holder counts the memory of requests. admission.Limiter implements it.
type Holder interface {
	Hold(remote string, bytes int) *apierror.Error
	Release(remote string, bytes int)
}

// body is a request body in memory.
type body struct {
	text      []byte
	announced int  // Content-Length, or -1
	read      int  // offset of the next Read
	retained  bool // RetainBody was called

	share    budget.QueuedShare
	rejected error // why there is no memory for it
}

// Receive is middleware that reads the whole body before it calls next, which gets it from
// ReceivedBody. A request with a truncated or late body is rejected on every route: the missing part
// may have held a value or a condition.
func (rc *Receiver) Receive(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength == 0 {
			next.ServeHTTP(w, r)
			return
		}
		b := bodies.Get().(*body)
		defer b.release()
		if rc.Memory != nil {
			b.share = rc.queue.Share(rc.Memory)
		}
		if err := rc.receive(b, w, r); err != nil {
			w.Header().Set("Connection", "close")
			reply.Reject(w, r, rc.explain(r, len(b.text), err))
			return
		}
		// Restore the original body afterwards; net/http closes it.
		received := r.Body
		r.Body = b
		defer func() { r.Body = received }()
		next.ServeHTTP(w, r)
	})
}

var (
	errTooLarge = errors.New("http: POST too large") // docs/internals/v2-contract.md §1.3
	errTooSlow  = errors.New("the body of the request took too long")
)

func (rc *Receiver) limit() int { return cmp.Or(rc.MaxBytes, MaxBodyBytes) }

// receive reads r's body into b. The read deadline grows with the bytes received, so a large value
// can come over a slow link, but a small one cannot hold a connection for long.
//
// The deadline is cleared once the body is complete, because the client then sends nothing while it
// waits. After an error it stays, because net/http drains the rest of the body.
func (rc *Receiver) receive(b *body, w http.ResponseWriter, r *http.Request) error {
	limit := rc.limit()
	if r.ContentLength > int64(limit) && r.Header["Expect"] != nil {
		return errTooLarge // the client has not begun to send
	}
	grace := cmp.Or(rc.Grace, defaultGrace)
	client := http.NewResponseController(w)
	begun := time.Now()
	deadline := func(received int) time.Time { return begun.Add(grace + time.Duration(received)*time.Second/minRate) }
	_ = client.SetReadDeadline(deadline(0)) // unsupported without a connection
	b.announced = int(r.ContentLength)
	// A crowd is turned away before it has buffers. Each of its requests may take long to arrive, even to be drained.
	if b.announced > maxPreallocated && rc.Waiting != nil {
		if rejected := rc.Waiting.Hold(r.RemoteAddr, maxPreallocated); rejected != nil {
			b.reject(rejected)
		} else {
			defer rc.Waiting.Release(r.RemoteAddr, maxPreallocated)
		}
	}
	if b.rejected == nil {
		b.text = slices.Grow(b.text, int(min(max(r.ContentLength, 0)+minRead, maxPreallocated)))
	}
	for total := 0; ; {
		if bytes := b.memoryToAwait(); bytes > 0 && rc.Memory != nil {
			queued := time.Now()
			_ = client.SetReadDeadline(time.Time{})
			rc.admit(b, r, bytes)
			grace += time.Since(queued) // the wait is not the client's fault
			_ = client.SetReadDeadline(deadline(total))
		}
		n, err := b.readSome(r.Body)
		total += n
		switch {
		case total > limit:
			return errTooLarge
		case errors.Is(err, io.EOF):
			_ = client.SetReadDeadline(time.Time{})
			if b.rejected != nil {
				return b.rejected
			}
			b.share.Shrink(2 * cap(b.text))
			return nil
		case errors.Is(err, os.ErrDeadlineExceeded):
			return errTooSlow
		case err != nil:
			return err
		case r.ContentLength > int64(limit) || b.rejected != nil:
			b.text = b.text[:0] // drain it: a client that is still sending would miss the response
		}
		_ = client.SetReadDeadline(deadline(total))
	}
}

const (
	// minRead is the least free space in the buffer for a read.
	minRead = 512

	// maxPreallocated caps the buffer that is allocated on the basis of Content-Length. Beyond
	// that, the buffer grows only as data arrives.
	maxPreallocated = 16 << 10

	// drainBytes is the buffer through which a rejected body is read.
	drainBytes = 2 * minRead

	// waitingBytes is about the memory of a request whose body waits, with its connection and without its buffer.
	waitingBytes = 28 << 10

	// maxAdmitted caps the buffer whose memory a body waits for. It holds a value of the default limit, however
	// that is encoded. A longer body takes the rest as it arrives, so a stalled client cannot reserve much.
	maxAdmitted = 4 << 20
)

// nextSize returns the capacity that the buffer needs for the next read.
func (b *body) nextSize() int {
	if cap(b.text)-len(b.text) >= minRead {
		return cap(b.text)
	}
	size := max(2*cap(b.text), 2*minRead)
	if whole := b.announced + minRead; cap(b.text) < whole && whole < size {
		return whole // no more than announced
	}
	return size
}

// memoryToAwait returns the bytes of the budget that the body must wait for before its next read, or 0. A large body is
// charged twice its size, because it is copied when the buffer grows and when its parameters are parsed.
func (b *body) memoryToAwait() int {
	isSmall := len(b.text) <= maxPreallocated-minRead
	if isSmall || b.rejected != nil {
		return 0
	}
	size := maxAdmitted / 2
	if b.announced > 0 {
		size = min(b.announced+minRead, maxAdmitted)
	}
	if b.nextSize() <= maxPooled { // it waits for the rest once it has sent this much, so an announcement reserves little
		size = min(size, maxPooled)
	}
	if b.share.Held() >= 2*size {
		return 0
	}
	return 2 * size
}

// admit waits for bytes of the budget, or rejects the body.
func (rc *Receiver) admit(b *body, r *http.Request, bytes int) {
	b.share.Close()
	if rc.Waiting != nil {
		held := waitingBytes + cap(b.text)
		if b.announced > maxPreallocated { // receive holds that much
			held -= maxPreallocated
		}
		if rejected := rc.Waiting.Hold(r.RemoteAddr, held); rejected != nil {
			b.reject(rejected)
			return
		}
		defer rc.Waiting.Release(r.RemoteAddr, held)
	}
	if !b.share.Admit(r.Context(), bytes) {
		b.reject(budget.ErrExhausted)
	}
}

// grow makes space for a read, or rejects the body if the budget is exhausted.
func (b *body) grow() {
	size := b.nextSize()
	switch more := 2*size - b.share.Held(); {
	case size == cap(b.text):
	case b.share.Held() > 0 && more > 0 && !b.share.Take(more):
		b.reject(budget.ErrExhausted)
	default:
		b.text = append(make([]byte, 0, size), b.text...)
	}
}

// reject discards what has arrived.
func (b *body) reject(why error) {
	b.rejected = why
	b.share.Close()
	b.text = make([]byte, 0, drainBytes)
}

// readSome appends the result of one Read to the body.
func (b *body) readSome(from io.Reader) (int, error) {
	b.grow()
	n, err := from.Read(b.text[len(b.text):cap(b.text)])
	b.text = b.text[:len(b.text)+n]
	return n, err
}

// etcdLabels are those of the routes below /v2 that etcd has too.
var etcdLabels = []string{route.Keys, route.Members, "/v2/machines", "/v2/stats", "/v2/auth", "/v2/config"}

// extendsV2 reports whether r is a request of v2 that no client of etcd sends.
func extendsV2(r *http.Request) bool {
	label := route.Of(r).Label
	if raw, _ := Parameter(r.URL.RawQuery, "raw"); label == route.Keys && raw == "true" {
		return true
	}
	return strings.HasPrefix(label, "/v2/") && !slices.Contains(etcdLabels, label)
}

// explainTooLarge names the limit, unless the client may expect etcd's text.
func (rc *Receiver) explainTooLarge(r *http.Request) *apierror.Error {
	const tooLong = "the body of the request is longer than --max-body-bytes %d"
	switch {
	case route.Of(r).V3:
		return apierror.Newf(apierror.TooLarge, tooLong, rc.limit())
	case route.Of(r).Label == route.Settings:
		return apierror.Newf(apierror.TooLarge, "the document is longer than --max-body-bytes %d; use witanctl load, which takes several batches", rc.limit())
	case extendsV2(r):
		return apierror.Newf(apierror.Malformed, tooLong, rc.limit())
	}
	return apierror.New(apierror.Malformed, errTooLarge.Error())
}

// explain returns the rejection for an error of receive.
func (rc *Receiver) explain(r *http.Request, received int, err error) *apierror.Error {
	const undone = "; nothing was done, send the request again"
	if rejected, ok := errors.AsType[*apierror.Error](err); ok {
		return rejected
	}
	switch {
	case errors.Is(err, errTooLarge):
		return rc.explainTooLarge(r)
	case errors.Is(err, budget.ErrExhausted):
		return apierror.New(apierror.Unavailable, err.Error()).Retry(reply.MemoryRetry)
	case errors.Is(err, errTooSlow):
		return apierror.New(apierror.TooSlow, err.Error()+undone)
	case errors.Is(err, io.ErrUnexpectedEOF) && r.ContentLength > 0:
		return apierror.Newf(apierror.Invalid, "the body of the request did not arrive: %d bytes of the announced %d came%s", received, r.ContentLength, undone)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return apierror.Newf(apierror.Invalid, "the body of the request did not arrive: it broke off after %d bytes, before its last chunk%s", received, undone)
	}
	return apierror.New(apierror.Invalid, "the body of the request cannot be read: "+err.Error()+undone)
}

// ReceivedBody returns the body of a request that has passed a Receiver. The bytes are valid until
// the handler returns; see RetainBody.
func ReceivedBody(r *http.Request) []byte {
	if b, ok := r.Body.(*body); ok {
		return b.text
	}
	return nil // the request has no body
}

// BodyMemory returns the bytes of the budget that the body of a request holds until the handler returns.
func BodyMemory(r *http.Request) int {
	if b, ok := r.Body.(*body); ok {
		return b.share.Held()
	}
	return 0
}

// UncountedBody returns the length of a request's body, or 0 if the budget counts it.
func UncountedBody(r *http.Request) int {
	if BodyMemory(r) > 0 {
		return 0
	}
	return len(ReceivedBody(r))
}

// RetainBody is like ReceivedBody, but the bytes stay valid after the handler returns.
func RetainBody(r *http.Request) []byte {
	if b, ok := r.Body.(*body); ok {
		b.retained = true
	}
	return ReceivedBody(r)
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	if b.read == len(b.text) {
		return 0, io.EOF
	}
	n := copy(p, b.text[b.read:])
	b.read += n
	return n, nil
}

// Close implements io.Closer.
func (b *body) Close() error { return nil }

// maxPooled is the largest buffer that is reused.
const maxPooled = 128 << 10

var bodies = sync.Pool{New: func() any { return new(body) }}

func (b *body) release() {
	if b.retained || cap(b.text) > maxPooled {
		b.text = nil
	}
	b.share.Close()
	*b = body{text: b.text[:0]}
	bodies.Put(b)
}

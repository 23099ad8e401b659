package httpserver

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/store"
)

// MaxBodyBytes is the longest body that is taken by default (contract §1.3).
const MaxBodyBytes = 10 << 20

const (
	// defaultGrace is how long a body may take in any case, and leastRate how
	// many bytes of it must have come for each second beyond that.
	defaultGrace = 30 * time.Second
	minRate      = 32 << 10
)

// Receiver receives the bodies of requests. The zero Receiver is ready for use.
type Receiver struct {
	// Grace is the time that every body has; 0 means 30 s. What has come
	// already earns it more.
	Grace time.Duration

	// MaxBytes is the longest body; 0 means MaxBodyBytes.
	MaxBytes int

	// Memory is what long bodies are counted in, from their arrival until they are
	// served; nil if they are not.
	Memory *budget.Budget
}

// body is the body of a request that has arrived whole.
type body struct {
	text      []byte
	announced int  // its length, -1 if that is not known
	read      int  // by Read
	retained  bool // by Keep

	share   budget.Share
	refused bool // there was no memory for it
}

// Receive returns a handler that calls next when the request's body has
// arrived whole: ReceivedBody returns it then. A request whose body does not arrive,
// or not in time, is refused whatever it asks for: nobody knows what it would
// have said.
func (rc *Receiver) Receive(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength == 0 {
			next.ServeHTTP(w, r)
			return
		}
		b := bodies.Get().(*body)
		defer b.release()
		if rc.Memory != nil {
			b.share = rc.Memory.Share()
		}
		if err := rc.receive(b, w, r); err != nil {
			refuseBody(w, r, len(b.text), err)
			return
		}
		// net/http has the other one in hand, too, and closes it.
		received := r.Body
		r.Body = b
		defer func() { r.Body = received }()
		next.ServeHTTP(w, r)
	})
}

var (
	errTooLarge = errors.New("http: POST too large") // contract §1.3
	errTooSlow  = errors.New("the body of the request took too long")
)

// receive reads r's body into b. The client has longer the more has come, so
// that a large value may come over a slow line and a small one cannot keep a
// connection for long.
//
// The limit is lifted when the body is all there: what net/http reads from then
// on is the silence of a client that waits for its answer. Otherwise it stays,
// because after the answer net/http reads what is left.
func (rc *Receiver) receive(b *body, w http.ResponseWriter, r *http.Request) error {
	limit := cmp.Or(rc.MaxBytes, MaxBodyBytes)
	if r.ContentLength > int64(limit) && r.Header["Expect"] != nil {
		return errTooLarge // the client has not begun to send
	}
	grace := cmp.Or(rc.Grace, defaultGrace)
	client := http.NewResponseController(w)
	begun := time.Now()
	_ = client.SetReadDeadline(begun.Add(grace)) // a writer without a connection has none
	b.announced = int(r.ContentLength)
	b.text = slices.Grow(b.text, int(min(max(r.ContentLength, 0)+minRead, maxPreallocated)))
	for total := 0; ; {
		n, err := b.readSome(r.Body)
		total += n
		switch {
		case total > limit:
			return errTooLarge
		case errors.Is(err, io.EOF):
			_ = client.SetReadDeadline(time.Time{})
			if b.refused {
				return budget.ErrExhausted
			}
			return nil
		case errors.Is(err, os.ErrDeadlineExceeded):
			return errTooSlow
		case err != nil:
			return err
		case r.ContentLength > int64(limit) || b.refused:
			b.text = b.text[:0] // read all the same: a client that still sends would not see the answer
		}
		earned := time.Duration(total) * time.Second / minRate
		_ = client.SetReadDeadline(begun.Add(grace + earned))
	}
}

const (
	// minRead is the least room for a read.
	minRead = 512

	// maxPreallocated is how much room a client gets for what it announces. Beyond that
	// room grows with what has come.
	maxPreallocated = 16 << 10
)

// grow makes room for a read. A long body is counted twice: it is copied when
// its room grows, and again when its parameters are taken out of it. One for which there
// is no memory is forgotten, and what still comes of it.
func (b *body) grow() {
	if cap(b.text)-len(b.text) >= minRead {
		return
	}
	size := max(2*cap(b.text), 2*minRead)
	if whole := b.announced + minRead; cap(b.text) < whole && whole < size {
		size = whole // all that is to come
	}
	if size > maxPooled && !b.share.Take(2*size-b.share.Held()) {
		b.refused = true
		b.share.Close()
		b.text = make([]byte, 0, maxPreallocated)
		return
	}
	b.text = append(make([]byte, 0, size), b.text...)
}

// readSome reads once.
func (b *body) readSome(from io.Reader) (int, error) {
	b.grow()
	n, err := from.Read(b.text[len(b.text):cap(b.text)])
	b.text = b.text[:len(b.text)+n]
	return n, err
}

// refuseBody answers a request of whose body only so many bytes have come.
func refuseBody(w http.ResponseWriter, r *http.Request, received int, err error) {
	w.Header().Set("Connection", "close")
	const undone = "; nothing was done, send the request again"
	switch {
	case errors.Is(err, errTooLarge):
		WriteError(w, http.StatusBadRequest, &store.Error{Code: store.CodeInvalidForm, Cause: err.Error()})
	case errors.Is(err, budget.ErrExhausted):
		w.Header().Set("Retry-After", RetryAfter)
		WriteError(w, http.StatusServiceUnavailable, &store.Error{Code: store.CodeRaftInternal, Cause: err.Error()})
	case errors.Is(err, errTooSlow):
		WriteError(w, http.StatusRequestTimeout, &store.Error{Code: store.CodeInvalidField, Cause: err.Error() + undone})
	case errors.Is(err, io.ErrUnexpectedEOF) && r.ContentLength > 0:
		WriteError(w, http.StatusBadRequest, &store.Error{Code: store.CodeInvalidField, Cause: fmt.Sprintf(
			"the body of the request did not arrive: %d bytes of the announced %d came%s", received, r.ContentLength, undone)})
	case errors.Is(err, io.ErrUnexpectedEOF):
		WriteError(w, http.StatusBadRequest, &store.Error{Code: store.CodeInvalidField, Cause: fmt.Sprintf(
			"the body of the request did not arrive: it broke off after %d bytes, before its last chunk%s", received, undone)})
	default:
		WriteError(w, http.StatusBadRequest, &store.Error{Code: store.CodeInvalidField, Cause: "the body of the request cannot be read: " + err.Error() + undone})
	}
}

// ReceivedBody returns the bytes of r's body, which must have been received.
// They are the request's: see Keep.
func ReceivedBody(r *http.Request) []byte {
	if b, ok := r.Body.(*body); ok {
		return b.text
	}
	return nil // it has none
}

// RetainBody returns the bytes of r's body like ReceivedBody, for longer than the
// request is served.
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

// maxPooled is the largest body whose room is kept for others.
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

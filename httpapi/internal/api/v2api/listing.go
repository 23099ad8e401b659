package v2api

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/store"
)

// Sizes of a listing, in bytes.

const (
	// streamBytes is the memory that a streamed response holds: one chunk, the read-ahead of the
	// tree, and net/http's buffers.
	streamBytes = 256 << 10

	// longValue is the longest value that always fits into one chunk: JSON escaping can
	// turn one byte into six.
	longValue = reply.Chunk / 6

	// valuePiece is how much of a value is encoded at a time.
	valuePiece = 4 << 10

	// slotWork is how much of store.Tree.Work a listing does before it yields its encoding slot.
	slotWork = 1 << 20
)

// errHeadDone stops the encoding of a HEAD response once it is clear that a GET would be streamed,
// without Content-Length.
var errHeadDone = errors.New("HEAD needs no more")

// listing encodes the response to a read that may be large. It encodes nodes as it
// reads them and sends them in chunks, so it holds one chunk and one page of the tree,
// however large the response is and however slowly the client reads. A response that
// fits into one chunk is sent with Content-Length.
type listing struct {
	server    *Server
	w         http.ResponseWriter
	r         *http.Request
	result    cluster.Answer
	buf       *buffer
	share     budget.Share
	streaming bool       // the header was sent, without Content-Length
	hasSlot   bool       // it holds one of server.encodeSlots
	open      []openNode // the innermost last

	options   readOptions
	entered   []*store.Node // the subdirectories in which a page starts
	repeated  int           // bytes of buf up to the end of those subdirectories
	charged   int           // bytes of buf that share holds while nothing is sent
	slotStart int           // work() when next last acquired a slot
	matchWork int           // a search's cost of matching, in the units of store.Tree.Work
}

// openNode is a node whose JSON object is not closed yet.
type openNode struct {
	modified, created uint64
	hasChildren       bool // its "nodes" array has begun
}

// serve responds through attempt, which sets l.result and writes the response. If the budget refuses its memory, the
// request waits in line without anything that it has read, and then makes another attempt.
func (l *listing) serve(attempt func() error) {
	l.share = l.server.config.Memory.Share()
	defer l.share.Close()
	err := l.share.Read(l.r.Context(), func() error {
		defer l.reset()
		return attempt()
	})
	switch {
	case err == nil, errors.Is(err, errHeadDone):
	case !l.streaming:
		l.server.writeError(l.w, l.r, err)
	default:
		if l.r.Context().Err() == nil {
			l.server.config.Logger.Warn().Err(err).Str("path", l.r.URL.Path).Uint64("index", l.result.Index).Msg("a response was aborted")
		}
		panic(http.ErrAbortHandler) // a normal end would look like a complete response
	}
}

// reset releases what an attempt holds, apart from its share.
func (l *listing) reset() {
	l.releaseSlot()
	if l.buf != nil {
		l.buf.release()
	}
	closeTree(l.result)
	*l = listing{server: l.server, w: l.w, r: l.r, options: l.options, share: l.share, streaming: l.streaming, result: cluster.Answer{Index: l.result.Index}}
}

// write responds with a directory and its contents, or with a value of any length.
func (l *listing) write() error {
	l.buf = takeBuffer()
	if l.options.count {
		return l.writeCount()
	}
	root := l.result.Event.Node
	if len(root.Value) > reply.Chunk && l.r.Method != http.MethodHead && !l.share.Take(len(root.Value)) {
		return budget.ErrExhausted
	}
	l.buf.b = append(l.buf.b, `{"action":"get","node":`...)
	if err := l.begin(root, 0); err != nil {
		return err
	}
	if l.result.Tree != nil {
		if err := l.nodes(); err != nil {
			return err
		}
	}
	for len(l.open) > 0 {
		l.end()
	}
	return l.finish()
}

// finish closes the outermost object and sends the rest of the buffer.
func (l *listing) finish() error {
	l.releaseSlot()
	l.buf.b = append(l.buf.b, "}\n"...)
	if l.streaming {
		return l.send()
	}
	writeResponse(l.w, l.r, http.StatusOK, l.result, l.buf.b)
	return nil
}

// nodes encodes the contents of the directory.
func (l *listing) nodes() error {
	if err := l.selectDirectory(); err != nil {
		return err
	}
	if l.options.paged {
		return l.page()
	}
	for {
		e, err := l.result.Tree.Next()
		if err != nil || e == nil {
			return err
		}
		if err := l.add(e); err != nil {
			return err
		}
	}
}

// selectDirectory applies the options to the tree. It fails if the node that was read
// is not a directory.
func (l *listing) selectDirectory() error {
	if l.result.Tree == nil {
		return &store.Error{Code: store.CodeNotDir, Cause: l.result.Event.Node.Key.String(), Index: l.result.Index}
	}
	var err error
	l.entered, err = l.result.Tree.Select(l.options.selection())
	return err
}

// work returns the cost of the listing so far, in the units of store.Tree.Work.
func (l *listing) work() int { return l.result.Tree.Work() + l.matchWork }

// next returns the next entry of the tree, or nil at its end. It yields the encoding slot
// regularly, so that a listing that reads much and sends little does not block others.
func (l *listing) next() (*store.Entry, error) {
	if work := l.work(); work-l.slotStart >= slotWork {
		l.slotStart = work
		l.releaseSlot()
		if err := l.acquireSlot(); err != nil {
			return nil, err
		}
	}
	return l.result.Tree.Next()
}

// add opens the JSON object of an entry inside that of its directory.
func (l *listing) add(e *store.Entry) error {
	for len(l.open) > e.Level {
		l.end()
	}
	if dir := &l.open[e.Level-1]; dir.hasChildren {
		l.buf.b = append(l.buf.b, ',')
	} else {
		l.buf.b = append(l.buf.b, `,"nodes":[`...)
		dir.hasChildren = true
	}
	return l.begin(&e.Node, e.Large)
}

// notFirst is the start offset that makes appendName always write a comma.
const notFirst = -1

// begin opens the JSON object of a node and encodes the fields that precede its children. If large
// is not 0, the value has that length and must still be read from the tree.
func (l *listing) begin(n *store.Node, large int) error {
	l.open = append(l.open, openNode{modified: n.ModifiedIndex, created: n.CreatedIndex})
	l.buf.b = append(l.buf.b, '{')
	l.buf.b = appendKey(l.buf.b, n)
	if !n.Dir && !l.options.keysOnly {
		l.buf.b = append(l.buf.b, `,"value":"`...)
		var err error
		if large > 0 {
			err = l.largeValue(large)
		} else {
			err = l.value(n.Value)
		}
		if err != nil {
			return err
		}
	}
	l.buf.b = appendTTL(l.buf.b, notFirst, n)
	return l.flush()
}

// end closes the innermost open object.
func (l *listing) end() {
	last := len(l.open) - 1
	n := l.open[last]
	l.open = l.open[:last]
	if n.hasChildren {
		l.buf.b = append(l.buf.b, ']')
	}
	l.buf.b = appendIndexes(l.buf.b, notFirst, n.modified, n.created)
	l.buf.b = append(l.buf.b, '}')
}

// value encodes a value and its closing quote.
func (l *listing) value(s string) error {
	if l.options.base64 {
		return l.valueInBase64(s)
	}
	for len(s) > valuePiece {
		n := cutRunes(s, valuePiece)
		l.buf.b = reply.AppendEscaped(l.buf.b, s[:n])
		s = s[n:]
		if err := l.flush(); err != nil {
			return err
		}
	}
	l.buf.b = append(reply.AppendEscaped(l.buf.b, s), '"')
	return nil
}

func (l *listing) valueInBase64(s string) error {
	for s != "" {
		n := min(len(s), valuePiece/3*3) // only the last piece may need padding
		l.buf.b = base64.StdEncoding.AppendEncode(l.buf.b, []byte(s[:n]))
		s = s[n:]
		if err := l.flush(); err != nil {
			return err
		}
	}
	l.buf.b = append(l.buf.b, base64End...)
	return nil
}

// cutRunes returns an offset at or just below n that does not split a UTF-8 sequence. If no
// sequence starts in that range, none can span n.
func cutRunes(s string, n int) int {
	for i := n; i > n-utf8.UTFMax; i-- {
		if utf8.RuneStart(s[i]) {
			return i
		}
	}
	return n
}

// largeValue reserves memory for the value of the tree's current entry, then reads and encodes it.
func (l *listing) largeValue(size int) error {
	if !l.streaming {
		if !l.share.TakeFor(size, len(l.buf.b)+size) {
			return budget.ErrExhausted
		}
	} else if err := l.awaitMemory(size); err != nil {
		return err
	}
	defer l.share.Return(size)
	value, err := l.result.Tree.Value()
	if err != nil {
		return err
	}
	return l.value(value)
}

// awaitMemory reserves memory for a response that is already streaming. It waits for one write
// timeout at most: by then, clients that hold memory and still read would have released some.
func (l *listing) awaitMemory(size int) error {
	l.releaseSlot()
	ctx, cancel := context.WithTimeout(l.r.Context(), l.server.config.WriteTimeout)
	defer cancel()
	if err := l.share.Wait(ctx, size); err != nil {
		return fmt.Errorf("%w: %w", budget.ErrExhausted, err)
	}
	return l.acquireSlot()
}

// flush sends the buffer if it holds a full chunk. A page stays buffered until it is complete, and so does a
// response that has its memory only as long as it is small.
func (l *listing) flush() error {
	if l.options.paged {
		return l.buf.charge(&l.share, &l.charged)
	}
	if len(l.buf.b) < reply.Chunk {
		return nil
	}
	if l.r.Method == http.MethodHead {
		startResponse(l.w.Header(), l.result, -1)
		l.w.WriteHeader(http.StatusOK)
		return errHeadDone
	}
	if l.share.InReserve() {
		return l.buf.charge(&l.share, &l.charged)
	}
	if !l.streaming {
		if !l.share.TakeFor(streamBytes, len(l.buf.b)) {
			return budget.ErrExhausted
		}
		startResponse(l.w.Header(), l.result, -1)
		l.w.WriteHeader(http.StatusOK)
		l.streaming = true
	}
	l.releaseSlot()
	if err := l.send(); err != nil {
		return err
	}
	return l.acquireSlot()
}

// send writes the buffer to the client, under the write timeout.
func (l *listing) send() error {
	_ = http.NewResponseController(l.w).SetWriteDeadline(time.Now().Add(l.server.config.WriteTimeout)) // unsupported without a connection
	_, err := l.w.Write(l.buf.b)
	l.buf.b = l.buf.b[:0]
	return err
}

// acquireSlot waits for one of server.encodeSlots. They limit how many listings are encoded at
// once, so that processors remain for other requests.
func (l *listing) acquireSlot() error {
	select {
	case l.server.encodeSlots <- struct{}{}:
		l.hasSlot = true
		return nil
	case <-l.r.Context().Done():
		return l.r.Context().Err()
	}
}

func (l *listing) releaseSlot() {
	if l.hasSlot {
		<-l.server.encodeSlots
		l.hasSlot = false
	}
}

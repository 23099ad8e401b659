package httpapi

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/budget"
	"github.com/witan-kv/witan/store"
)

// The answer to a read that may be long is encoded as it is read and sent in
// chunks. So it takes the memory of a chunk and of a page of the tree, however large it
// is and however slowly it is taken. What fits into one chunk is sent with its
// length, as all small answers are.

const (
	// streamBytes is what an answer in chunks holds: the chunk, what is read
	// ahead of the tree, and what net/http needs for a connection that is busy.
	streamBytes = 256 << 10

	// longValue is from which length on a value may not fit into one chunk:
	// in JSON a byte can become six.
	longValue = writeChunk / 6

	// valuePiece is how much of a value is encoded at a time.
	valuePiece = 4 << 10

	// slotWork is how much of store.Tree.Work a listing does before it yields its encoding slot.
	slotWork = 1 << 20
)

// errHeadDone ends the making of an answer to HEAD when it is known that its
// length will not be told.
var errHeadDone = errors.New("HEAD needs no more")

// listing is an answer in the making.
type listing struct {
	server    *Server
	w         http.ResponseWriter
	r         *http.Request
	answer    cluster.Answer
	buf       *buffer
	share     budget.Share
	streaming bool       // the head was sent, without a length
	hasSlot   bool       // one of server.turns is ours
	open      []openNode // the nodes whose objects are not complete, the innermost last

	options   readOptions
	entered   []*store.Node // the subdirectories in which a page starts
	charged   int           // bytes of buf that share holds for a page
	slotStart int           // work() when next last took a turn
	matchWork int           // what a search has spent on matching, in the units of store.Tree.Work
}

// openNode is a node whose object is not complete.
type openNode struct {
	modified, created uint64
	hasChildren       bool // something is in it
}

// newListing returns an answer that the caller closes.
func (s *Server) newListing(w http.ResponseWriter, r *http.Request, a cluster.Answer, o *readOptions) listing {
	return listing{server: s, w: w, r: r, answer: a, options: *o, buf: takeBuffer(), share: s.memory.Share()}
}

// list answers with a directory and what is in it, or with a file of any length.
func (s *Server) list(w http.ResponseWriter, r *http.Request, a cluster.Answer, o *readOptions) {
	l := s.newListing(w, r, a, o)
	defer l.close()
	switch err := l.write(); {
	case err == nil, errors.Is(err, errHeadDone):
	case !l.streaming:
		s.writeError(w, r, err)
	default:
		if r.Context().Err() == nil {
			s.log.Warn().Err(err).Str("path", r.URL.Path).Uint64("index", a.Index).Msg("an answer was broken off")
		}
		panic(http.ErrAbortHandler) // or the client would take it for complete
	}
}

func (l *listing) close() {
	l.releaseSlot()
	l.share.Close()
	l.buf.release()
	closeTree(l.answer)
}

// write makes the answer and sends it.
func (l *listing) write() error {
	if l.options.count {
		return l.writeCount()
	}
	root := l.answer.Event.Node
	if len(root.Value) > writeChunk && l.r.Method != http.MethodHead && !l.share.Take(len(root.Value)) {
		return budget.ErrExhausted
	}
	l.buf.b = append(l.buf.b, `{"action":"get","node":`...)
	if err := l.begin(root, 0); err != nil {
		return err
	}
	if l.answer.Tree != nil {
		if err := l.nodes(); err != nil {
			return err
		}
	}
	for len(l.open) > 0 {
		l.end()
	}
	return l.finish()
}

// finish closes the outermost object and sends what is left.
func (l *listing) finish() error {
	l.releaseSlot()
	l.buf.b = append(l.buf.b, "}\n"...)
	if l.streaming {
		return l.send()
	}
	writeAnswer(l.w, http.StatusOK, l.answer, l.buf.b)
	return nil
}

// nodes writes what is in the directory.
func (l *listing) nodes() error {
	if err := l.selectDirectory(); err != nil {
		return err
	}
	if l.options.paged {
		return l.page()
	}
	for {
		e, err := l.answer.Tree.Next()
		if err != nil || e == nil {
			return err
		}
		if err := l.add(e); err != nil {
			return err
		}
	}
}

// selectDirectory applies the options to what was read, which must be a directory.
func (l *listing) selectDirectory() error {
	if l.answer.Tree == nil {
		return &store.Error{Code: store.CodeNotDir, Cause: l.answer.Event.Node.Key.String(), Index: l.answer.Index}
	}
	var err error
	l.entered, err = l.answer.Tree.Select(l.options.selection())
	return err
}

// work returns what the answer has cost so far, in the units of store.Tree.Work.
func (l *listing) work() int { return l.answer.Tree.Work() + l.matchWork }

// next returns the next entry of the tree, nil at its end. An answer that reads
// much and sends little takes turns with the others here.
func (l *listing) next() (*store.Entry, error) {
	if work := l.work(); work-l.slotStart >= slotWork {
		l.slotStart = work
		l.releaseSlot()
		if err := l.acquireSlot(); err != nil {
			return nil, err
		}
	}
	return l.answer.Tree.Next()
}

// add begins the object of an entry inside that of its directory.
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

// notFirst stands for the start of an object that has a field already.
const notFirst = -1

// begin writes the object of a node up to where its nodes come. large is the
// length of a value that is still to be read.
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

// end completes the innermost object.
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

// value writes a value from after its opening quote.
func (l *listing) value(s string) error {
	if l.options.base64 {
		return l.valueInBase64(s)
	}
	for len(s) > valuePiece {
		n := cutRunes(s, valuePiece)
		l.buf.b = appendEscaped(l.buf.b, s[:n])
		s = s[n:]
		if err := l.flush(); err != nil {
			return err
		}
	}
	l.buf.b = append(appendEscaped(l.buf.b, s), '"')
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

// cutRunes returns a place near n where s can be cut without parting a character. Where
// no character begins shortly before n, none reaches over it.
func cutRunes(s string, n int) int {
	for i := n; i > n-utf8.UTFMax; i-- {
		if utf8.RuneStart(s[i]) {
			return i
		}
	}
	return n
}

// largeValue reads the value of the tree's last entry and writes it, when there is
// memory for it.
func (l *listing) largeValue(size int) error {
	if !l.streaming {
		if !l.share.Take(size) {
			return budget.ErrExhausted
		}
	} else if err := l.awaitMemory(size); err != nil {
		return err
	}
	defer l.share.Return(size)
	value, err := l.answer.Tree.Value()
	if err != nil {
		return err
	}
	return l.value(value)
}

// awaitMemory takes memory that an answer which has begun cannot do without. For longer than a client
// may take for a chunk it is not worth waiting: then those who hold it do not read.
func (l *listing) awaitMemory(size int) error {
	l.releaseSlot()
	ctx, cancel := context.WithTimeout(l.r.Context(), l.server.writeTimeout)
	defer cancel()
	if err := l.share.Wait(ctx, size); err != nil {
		return fmt.Errorf("%w: %w", budget.ErrExhausted, err)
	}
	return l.acquireSlot()
}

// flush sends what is there if it is a chunk. A page is kept until it is complete.
func (l *listing) flush() error {
	if l.options.paged {
		return l.buf.charge(&l.share, &l.charged)
	}
	if len(l.buf.b) < writeChunk {
		return nil
	}
	if l.r.Method == http.MethodHead {
		startAnswer(l.w.Header(), l.answer, -1)
		l.w.WriteHeader(http.StatusOK)
		return errHeadDone
	}
	if !l.streaming {
		if !l.share.Take(streamBytes) {
			return budget.ErrExhausted
		}
		startAnswer(l.w.Header(), l.answer, -1)
		l.w.WriteHeader(http.StatusOK)
		l.streaming = true
	}
	l.releaseSlot()
	if err := l.send(); err != nil {
		return err
	}
	return l.acquireSlot()
}

// send sends what is there to a client that has time to take it.
func (l *listing) send() error {
	_ = http.NewResponseController(l.w).SetWriteDeadline(time.Now().Add(l.server.writeTimeout)) // a writer without a connection has none
	_, err := l.w.Write(l.buf.b)
	l.buf.b = l.buf.b[:0]
	return err
}

// acquireSlot waits until fewer long answers than server.turns are being encoded, so that
// there is always a processor for others.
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

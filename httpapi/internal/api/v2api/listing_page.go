package v2api

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/store"
)

// A page is built in memory, because its headers say where the next one starts.
// It ends at the first of these bounds, or at the client's limit or maxBytes.
const (
	maxPageBytes = 4 << 20  // of the body; the node that reaches it is the last
	maxPageWork  = 32 << 20 // of store.Tree.Work: about 100,000 small nodes
	maxPageTime  = 10 * time.Second
)

// pageBytes returns the size of the body at which a page ends.
func (o *readOptions) pageBytes() int { return min(cmp.Or(o.maxBytes, maxPageBytes), maxPageBytes) }

// isPageFull reports whether the body has reached the client's maxBytes or maxPageBytes. The
// directories that the page repeats do not count for the latter: above a deep key they can exceed
// it, and every page would have one node.
func (l *listing) isPageFull() bool {
	size, asked := len(l.buf.b), l.options.maxBytes
	return asked > 0 && size >= asked || size-l.repeated >= maxPageBytes
}

// fillPage passes entries to add, which reports whether it wrote the entry, until
// the page is complete. It returns the key after which the next page starts, the
// root if there is none. Every page moves on by at least one entry.
func (l *listing) fillPage(limit int, add func(*store.Entry) (bool, error)) (after store.Key, err error) {
	start := time.Now()
	for nodes := 0; ; {
		e, err := l.next()
		if err != nil || e == nil {
			return store.Key{}, err
		}
		full := nodes == limit || nodes > 0 && l.isPageFull()
		spent := l.work() > maxPageWork || time.Since(start) > maxPageTime
		if full && !e.Skipped || spent && !after.IsRoot() {
			return after, nil
		}
		after = e.Node.Key
		if e.Skipped {
			continue
		}
		if added, err := add(e); err != nil {
			return store.Key{}, err
		} else if added {
			nodes++
		}
	}
}

// page writes one page of the directory's nodes.
func (l *listing) page() error {
	after, err := l.fillPage(cmp.Or(l.options.limit, maxLimit), func(e *store.Entry) (bool, error) {
		// The first node may be in directories that an earlier page began.
		for i, dir := range l.entered[:min(len(l.entered), e.Level-1)] {
			if err := l.add(&store.Entry{Node: *dir, Level: i + 1}); err != nil {
				return false, err
			}
			l.repeated = len(l.buf.b)
		}
		l.entered = nil
		return true, l.add(e)
	})
	if !after.IsRoot() {
		l.linkNext(route.Keys+l.result.Event.Node.Key.String(), after)
	}
	return err
}

// linkNext sets the headers that lead to the next page. The link has minIndex
// beside atIndex, so that it works at a member that is a little behind.
func (l *listing) linkNext(path string, after store.Key) {
	var query strings.Builder
	for raw := l.r.URL.RawQuery; raw != ""; {
		var name, value string
		name, value, raw, _ = httpserver.NextParameter(raw) // parseForm has checked it
		if p, known := paramNamed(name); known && p != paramAfter && p != paramAtIndex && p != paramAtTime && p != paramMinIndex {
			query.WriteString(name + "=" + rest.EscapeParameter(value) + "&")
		}
	}
	cursor, index := rest.EscapeParameter(after.String()), strconv.FormatUint(l.result.Index, 10)
	rest.SetNextPage(l.w.Header(), l.r, path, query.String()+"after="+cursor+"&atIndex="+index+"&minIndex="+index, cursor)
}

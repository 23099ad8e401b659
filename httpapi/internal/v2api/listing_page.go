package v2api

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/store"
)

// A page is built in memory, because its headers say where the next one starts.
// It ends at the first of these bounds, or at the client's limit or maxBytes.
const (
	maxPageBytes = 4 << 20  // of the body; the node that reaches it is the last
	maxPageWork  = 32 << 20 // of store.Tree.Work: about 100,000 small nodes
	maxPageTime  = 10 * time.Second
)

const headerAfter = "X-Witan-After"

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
		l.linkNext(after)
	}
	return err
}

// linkNext sets the headers that lead to the next page. The link has minIndex
// beside atIndex, so that it works at a member that is a little behind.
func (l *listing) linkNext(after store.Key) {
	var query strings.Builder
	for rest := l.r.URL.RawQuery; rest != ""; {
		var name, value string
		name, value, rest, _ = httpserver.NextParameter(rest) // parseForm has checked it
		if p, known := paramNamed(name); known && p != paramAfter && p != paramAtIndex && p != paramMinIndex {
			query.WriteString(name + "=" + escapeParameter(value) + "&")
		}
	}
	cursor, index := escapeParameter(after.String()), strconv.FormatUint(l.answer.Index, 10)
	setNextPage(l.w.Header(), query.String()+"after="+cursor+"&atIndex="+index+"&minIndex="+index, cursor)
}

// setNextPage sets the headers of a page that is not the last. The link is only a query, so it keeps
// the path that the client has used, with the prefix of any reverse proxy (RFC 3986 §5.2.2).
func setNextPage(h http.Header, query, after string) {
	h.Set("Link", "<?"+query+`>; rel="next"`)
	h.Set(headerAfter, after)
}

// escapeParameter percent-encodes the bytes that are unsafe in a query or in a header. Unlike
// url.QueryEscape, it leaves ordinary keys unchanged.
func escapeParameter(s string) string {
	var b []byte
	for _, c := range []byte(s) {
		if c <= ' ' || c > '~' || strings.IndexByte("\"#%&+,;<>[\\]^`{|}", c) >= 0 {
			b = fmt.Appendf(b, "%%%02X", c)
		} else {
			b = append(b, c)
		}
	}
	return string(b)
}

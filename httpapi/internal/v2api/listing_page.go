package v2api

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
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
		l.linkNext(route.Keys+l.result.Event.Node.Key.String(), after)
	}
	return err
}

// linkNext sets the headers that lead to the next page. The link has minIndex
// beside atIndex, so that it works at a member that is a little behind.
func (l *listing) linkNext(path string, after store.Key) {
	var query strings.Builder
	for rest := l.r.URL.RawQuery; rest != ""; {
		var name, value string
		name, value, rest, _ = httpserver.NextParameter(rest) // parseForm has checked it
		if p, known := paramNamed(name); known && p != paramAfter && p != paramAtIndex && p != paramAtTime && p != paramMinIndex {
			query.WriteString(name + "=" + escapeParameter(value) + "&")
		}
	}
	cursor, index := escapeParameter(after.String()), strconv.FormatUint(l.result.Index, 10)
	setNextPage(l.w.Header(), l.r, path, query.String()+"after="+cursor+"&atIndex="+index+"&minIndex="+index, cursor)
}

// LinkNext sets the headers of a page that another route serves: the same request with another "after".
func LinkNext(h http.Header, r *http.Request, after string) {
	var query strings.Builder
	for rest := r.URL.RawQuery; rest != ""; {
		var name, value string
		if name, value, rest, _ = httpserver.NextParameter(rest); name != "after" && name != "" {
			query.WriteString(escapeParameter(name) + "=" + escapeParameter(value) + "&")
		}
	}
	setNextPage(h, r, route.Path(r.URL.Path), query.String()+"after="+escapeParameter(after), escapeParameter(after))
}

// setNextPage sets the headers of a page that is not the last. The link has the path, for clients that
// append it to the host. Behind a proxy it is only a query, which keeps any prefix that the proxy has
// removed (RFC 3986 §5.2.2).
func setNextPage(h http.Header, r *http.Request, path, query, after string) {
	link := "?" + query
	if !ShowsProxy(r.Header) {
		link = linkSeparators.Replace((&url.URL{Path: path}).EscapedPath()) + link
	}
	h.Set("Link", "<"+link+`>; rel="next"`)
	h.Set(headerAfter, after)
}

// linkSeparators escapes the characters at which some clients split Link, even inside the URL.
var linkSeparators = strings.NewReplacer(";", "%3B", ",", "%2C")

// proxyHeaders are set by proxies, and never by a gateway.
var proxyHeaders = []string{"Forwarded", "X-Forwarded-Host", "X-Forwarded-Prefix", "X-Forwarded-Proto", "X-Real-Ip"}

// ShowsProxy reports whether a request has passed a proxy other than witan's gateways, which keep the
// path. Each gateway adds its name to Via, and an address to X-Forwarded-For.
func ShowsProxy(h http.Header) bool {
	gateways, addresses := 0, 0
	for _, list := range h["Via"] {
		for hop := range strings.SplitSeq(list, ",") {
			if !strings.HasPrefix(strings.TrimSpace(hop), "1.1 witan-") {
				return true
			}
			gateways++
		}
	}
	for _, list := range h["X-Forwarded-For"] {
		addresses += 1 + strings.Count(list, ",")
	}
	return addresses > gateways || slices.ContainsFunc(proxyHeaders, func(name string) bool { return h[name] != nil })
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

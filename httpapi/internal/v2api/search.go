package v2api

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/v2code"
	"github.com/witan-kv/witan/store"
)

// maxSearchText bounds q: matching a glob costs its length for each byte of a key.
const maxSearchText = 1024

// searchQuery decides which nodes a search returns.
type searchQuery struct {
	text         string // in lower case with ignoreCase
	glob         bool   // text is a pattern for keys
	keys, values bool   // where to look
	ignoreCase   bool
}

// handleSearch responds with one page of the nodes below a prefix that match.
func (s *Server) handleSearch(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	f := parseForm(r)
	query, prefix := f.searchQuery(), f.key(paramPrefix)
	p := params{recursive: true, quorum: f.bool(paramQuorum), seen: f.seen(r.Header), read: f.readOptions()}
	p.read.paged = true
	if f.err != nil {
		s.writeError(w, r, f.err)
		return
	}
	answer, err := s.get(r, prefix, &p)
	if err != nil {
		s.writeError(w, r, err)
		return
	}
	l := s.newListing(w, r, answer, &p.read)
	defer l.close()
	if err := l.writeMatches(&query); err != nil {
		s.writeError(w, r, err)
	}
}

func (f *form) searchQuery() searchQuery {
	in := f.choice(paramIn, "key", "value", "both")
	q := searchQuery{
		text: f.values[paramQuery], keys: in != "value", values: in != "key",
		ignoreCase: f.choice(paramCase, "exact", "ignore") == "ignore",
	}
	if q.text == "" || len(q.text) > maxSearchText {
		f.fail(v2code.InvalidField, fmt.Sprintf(`"q" must be the text to search for, of 1 to %d bytes`, maxSearchText))
		return q
	}
	q.text = q.fold(q.text)
	q.glob = f.choice(paramMatch, "substring", "glob") == "glob"
	if q.glob && (!q.keys || !utf8.ValidString(q.text)) {
		f.fail(v2code.InvalidField, `match=glob is for keys, and needs a "q" in UTF-8`)
	}
	return q
}

func (q *searchQuery) fold(s string) string {
	if q.ignoreCase {
		return strings.ToLower(s)
	}
	return s
}

func (q *searchQuery) contains(s string) bool { return strings.Contains(q.fold(s), q.text) }

func (q *searchQuery) matchesKey(k store.Key) bool {
	if q.glob {
		return matchGlob(q.text, q.fold(k.String()))
	}
	return q.keys && q.contains(k.String())
}

// matchGlob reports whether all of text matches pattern, in which * is any text and ?
// one character. A regular expression would take a second for a long key and many stars.
func matchGlob(pattern, text string) bool {
	p, t := 0, 0
	afterStar, starEnd := 0, 0 // of the last star, in pattern and text; earlier stars never need to grow
	for t < len(text) {
		switch more := p < len(pattern); {
		case more && pattern[p] == '*':
			p++
			afterStar, starEnd = p, t
		case more && pattern[p] == '?':
			_, size := utf8.DecodeRuneInString(text[t:])
			p, t = p+1, t+size
		case more && pattern[p] == text[t]:
			p, t = p+1, t+1
		case afterStar == 0:
			return false
		default:
			_, size := utf8.DecodeRuneInString(text[starEnd:])
			starEnd += size
			p, t = afterStar, starEnd
		}
	}
	return strings.TrimLeft(pattern[p:], "*") == ""
}

// matches reports whether e, the entry that tree returned last, is a result.
func (q *searchQuery) matches(tree *store.Tree, e *store.Entry) (bool, error) {
	if found := q.matchesKey(e.Node.Key); found || !q.values {
		return found, nil
	}
	if e.Large == 0 {
		return q.contains(e.Node.Value), nil
	}
	value, err := tree.Value()
	return q.contains(value), err
}

// writeMatches responds with a flat list of the nodes that match.
func (l *listing) writeMatches(q *searchQuery) error {
	if err := l.selectDirectory(); err != nil {
		return err
	}
	l.buf.b = strconv.AppendUint(append(l.buf.b, `{"action":"search","index":`...), l.answer.Index, 10)
	l.buf.b = append(l.buf.b, `,"nodes":[`...)
	start := len(l.buf.b)
	after, err := l.fillPage(cmp.Or(l.options.limit, defaultLimit), func(e *store.Entry) (bool, error) {
		if q.glob {
			l.matchWork += len(q.text) * len(e.Node.Key.String()) // the worst case
		}
		if found, err := q.matches(l.answer.Tree, e); err != nil || !found {
			return false, err
		}
		if len(l.buf.b) > start {
			l.buf.b = append(l.buf.b, ',')
		}
		defer l.end()
		return true, l.begin(&e.Node, e.Large)
	})
	if err != nil {
		return err
	}
	l.buf.b = append(l.buf.b, ']')
	if !after.IsRoot() {
		l.buf.b = reply.AppendString(append(l.buf.b, `,"after":`...), after.String())
		l.linkNext(after)
	}
	return l.finish()
}

package v2api

import (
	"cmp"
	"net/http"
	"strconv"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

// handleSearch responds with one page of the nodes below a prefix that match.
func (s *Server) handleSearch(w http.ResponseWriter, r *http.Request) {
	w.Header()[reply.HeaderClusterID] = s.config.ClusterID
	f := parseForm(r)
	f.rejectSecond(r, paramPrefix)
	f.rejectSecond(r, paramQuery)
	f.rejectSecond(r, paramIn)
	query, prefix := f.searchQuery(), f.key(paramPrefix)
	p := params{recursive: true, quorum: f.bool(paramQuorum), seen: f.seen(r.Header), read: f.readOptions()}
	p.read.paged = true
	if f.err != nil {
		s.writeError(w, r, f.err)
		return
	}
	l := listing{server: s, w: w, r: r, options: p.read}
	l.serve(func() (err error) {
		if l.result, err = s.get(w, r, prefix, &p); err != nil {
			return err
		}
		return l.writeMatches(&query)
	})
}

func (f *form) searchQuery() rest.Search {
	q, err := rest.ParseSearch(f.values[paramQuery], func(name string, allowed ...string) string {
		p, _ := paramNamed(name)
		return f.choice(p, allowed...)
	})
	if err != nil {
		f.fail(apierror.V2InvalidField, err.Error())
	}
	return q
}

// matches reports whether e, the entry that tree returned last, is a result of q.
func matches(q *rest.Search, tree *store.Tree, e *store.Entry) (bool, error) {
	if found := q.MatchesKey(e.Node.Key.String()); found || !q.InValues() {
		return found, nil
	}
	if e.Large == 0 {
		return q.MatchesValue(e.Node.Value), nil
	}
	value, err := tree.Value()
	return q.MatchesValue(value), err
}

// writeMatches responds with a flat list of the nodes that match.
func (l *listing) writeMatches(q *rest.Search) error {
	l.buf = takeBuffer()
	if err := l.selectDirectory(); err != nil {
		return err
	}
	l.buf.b = strconv.AppendUint(append(l.buf.b, `{"action":"search","index":`...), l.result.Index, 10)
	l.buf.b = append(l.buf.b, `,"nodes":[`...)
	start := len(l.buf.b)
	after, err := l.fillPage(cmp.Or(l.options.limit, defaultLimit), func(e *store.Entry) (bool, error) {
		l.matchWork += q.KeyWork(e.Node.Key.String())
		if found, err := matches(q, l.result.Tree, e); err != nil || !found {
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
		l.linkNext("/v2/search", after)
	}
	return l.finish()
}

package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// The two sides of every comparison.
const (
	left  = 0 // etcd
	right = 1 // witan, or etcd again in the self-check
)

// pair holds the two servers and the state of their comparison. It is not safe for concurrent use.
type pair struct {
	sides   [2]*side
	groups  int
	idx     *indexMap
	journal *journal
	tops    map[string]bool // top-level directories used by requests
}

type side struct {
	*server
	bindings  *bindings
	conn      conn
	clusterID string // X-Etcd-Cluster-Id, once seen
}

// startPair starts both servers for a script, at the same time.
func startPair(ctx context.Context, products [2]product, s script) (*pair, error) {
	p := &pair{groups: max(products[right].config.Groups, 1), tops: make(map[string]bool)}
	started := make(chan error, 2)
	for i, product := range products {
		product.config.Members = max(s.members, 1)
		product.config.Extra = slices.Concat(product.config.Extra, s.flags)
		go func() {
			srv, err := start(ctx, product)
			if err == nil {
				p.sides[i] = &side{server: srv, conn: conn{addr: srv.addr}}
			}
			started <- err
		}()
	}
	if err := errors.Join(<-started, <-started); err != nil {
		return nil, errors.Join(err, p.stop())
	}
	return p, nil
}

func (p *pair) stop() error {
	var errs []error
	for _, s := range p.sides {
		if s != nil {
			s.conn.close()
			errs = append(errs, s.stop())
		}
	}
	return errors.Join(errs...)
}

// reset clears the recorded state and measures the offset between the servers' indexes. Their
// trees must be equal.
func (p *pair) reset() error {
	var at [2]uint64
	for i, s := range p.sides {
		a := s.do(request{method: "GET", target: "/v2/keys/"})
		n, err := strconv.ParseUint(a.header.Get("X-Etcd-Index"), 10, 64)
		if err := errors.Join(a.err, err); err != nil {
			return fmt.Errorf("%s: index: %w", s.name, err)
		}
		at[i] = n
		s.bindings = newBindings(s.members, n+1)
	}
	p.idx = newIndexMap(p.groups == 1, int64(at[right])-int64(at[left]))
	p.journal = newJournal()
	return nil
}

// wipe removes all keys and added members from both servers, and resets the comparison.
func (p *pair) wipe() error {
	for _, s := range p.sides {
		for _, id := range s.bindings.added {
			s.do(request{method: "DELETE", target: membersPrefix + "/" + id})
		}
		for top := range p.tops {
			target := "/v2/keys/" + url.PathEscape(top)
			if a := s.do(request{method: "GET", target: target}); a.status != 404 {
				s.do(request{method: "DELETE", target: target + "?recursive=true"})
			}
		}
		a := s.do(request{method: "GET", target: "/v2/keys/"})
		t, err := parseTree(strings.TrimSpace(string(a.body)))
		if err := errors.Join(a.err, err); err != nil {
			return fmt.Errorf("%s: wipe: %w", s.name, err)
		}
		node, _ := t.get("node")
		nodes, _ := node.get("nodes")
		for _, n := range nodes.items { // in-order keys in the root
			s.do(request{method: "DELETE", target: "/v2/keys" + (&url.URL{Path: n.text("key")}).EscapedPath() + "?recursive=true"})
		}
	}
	return p.reset()
}

// Time limits for a response. The longer one is for watches, which may wait for a TTL, and for
// membership changes, which time out after 7 s in etcd.
const (
	responseTimeout = 5 * time.Second
	waitTimeout     = 10 * time.Second
)

func timeoutOf(r request) time.Duration {
	if strings.Contains(r.query(), "wait=") || strings.HasPrefix(r.path(), membersPrefix) {
		return waitTimeout
	}
	return responseTimeout
}

// do sends one request to this side alone.
func (s *side) do(r request) response {
	if err := s.conn.send(r, timeoutOf(r)); err != nil {
		return response{err: err}
	}
	return s.conn.receive(r.method)
}

// both sends the requests, one to each side, so that the servers work at the
// same time.
func (p *pair) both(reqs [2]request) [2]response {
	var responses [2]response
	for i, s := range p.sides {
		responses[i].err = s.conn.send(reqs[i], timeoutOf(reqs[i]))
	}
	// Read concurrently, so that a slow side does not use up the other side's deadline.
	var wg sync.WaitGroup
	for i, s := range p.sides {
		if responses[i].err == nil {
			wg.Go(func() { responses[i] = s.conn.receive(reqs[i].method) })
		}
	}
	wg.Wait()
	return responses
}

// expand resolves the templates of a step for both sides, and notes which top-level
// directory the request is about.
func (p *pair) expand(s step) *exchange {
	x := &exchange{step: s}
	for i, side := range p.sides {
		x.reqs[i] = s.req.expand(side.bindings.value)
	}
	if top := topOf(x.reqs[left]); top != "" {
		p.tops[top] = true
	}
	return x
}

const keysPrefix = "/v2/keys"

// keyOf returns the cleaned key of a request. ok is false for a path outside /v2/keys.
func keyOf(r request) (key string, ok bool) {
	raw := r.path()
	if _, rest, absolute := strings.Cut(raw, "://"); absolute {
		_, raw, _ = strings.Cut(rest, "/")
		raw = "/" + raw
	}
	decoded, err := url.PathUnescape(raw)
	if err != nil {
		return "", false
	}
	rest, found := strings.CutPrefix(decoded, keysPrefix)
	if !found || rest != "" && rest[0] != '/' {
		return "", false
	}
	return path.Clean("/" + rest), true
}

// topOf returns the top-level directory of the request's key, "" for the root.
func topOf(r request) string {
	key, _ := keyOf(r)
	top, _, _ := strings.Cut(strings.TrimPrefix(key, "/"), "/")
	return top
}

// parameter returns the value of a parameter. As in the server, the form body wins over the query.
func (r request) parameter(name string) string {
	if takesBody(r.method) {
		if form, err := url.ParseQuery(r.body); err == nil && form.Has(name) {
			return form.Get(name)
		}
	}
	query, _ := url.ParseQuery(r.query())
	return query.Get(name)
}

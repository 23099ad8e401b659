package check

import (
	"net/http"
	"slices"
	"time"
)

// Post is a request with an Idempotency-Key, and those of its copies that were answered.
type Post struct {
	Path, Key string
	TTL       time.Duration // of what it takes; 0 if its effect lasts
	Copies    []Copy
}

// Copy is one sending of a Post. Its client ends what the Post has taken only after it has sent the last.
type Copy struct {
	Member       int
	Call, Return time.Duration
	Status       int
	ID           string // of a batch: the new jobs or the lost claims
	Token        uint64
	Claims       []string // of a batch; a repeat leaves out those that have ended
}

func (c *Copy) succeeded() bool { return c.Status == http.StatusOK || c.Status == http.StatusCreated }

func within(part, whole []string) bool {
	return !slices.ContainsFunc(part, func(s string) bool { return !slices.Contains(whole, s) })
}

// Repeats checks that all copies of a request that succeed name the same effect, and that a copy succeeds if another
// has done so before it was sent. It may get 410 instead once the TTL can be over, by clocks that are wrong by at most the
// fraction drift. The second result counts the answers that were compared with a success.
func Repeats(posts []*Post, drift float64) (out []Violation, compared int) {
	for _, p := range posts {
		var first *Copy
		for i := range p.Copies {
			if c := &p.Copies[i]; c.succeeded() && (first == nil || c.Return < first.Return) {
				first = c
			}
		}
		for i := range p.Copies {
			c := &p.Copies[i]
			if first == nil || c == first || !c.succeeded() && c.Call <= first.Return {
				continue
			}
			compared++
			same := c.succeeded() && c.ID == first.ID && c.Token == first.Token && (within(c.Claims, first.Claims) || within(first.Claims, c.Claims))
			expired := c.Status == http.StatusGone && p.TTL > 0 && c.Return >= (&Hold{Kept: first.Call, TTL: p.TTL}).until(drift)
			if !same && !expired {
				out = append(out, violation("once", nil, "%s with the key %s got %+v, and then %+v", p.Path, p.Key, *first, *c))
			}
		}
	}
	return out, compared
}

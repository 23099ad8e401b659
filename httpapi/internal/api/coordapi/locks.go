package coordapi

import (
	"errors"
	"net/http"

	"github.com/witan-kv/witan/internal/coord"
)

// The number of holders, and of waiters, that a response shows.
const (
	defaultShown = 100
	maxShown     = 10_000
)

// held is the JSON of a key that somebody holds, or waits with.
type held struct {
	ID    string `json:"id"`
	TTL   int64  `json:"ttl"`
	Token uint64 `json:"token"`
	Key   string `json:"key"`
	Check check  `json:"check"`
}

// check is the operation that makes a batch fail unless the key is still held.
type check struct {
	Op        string `json:"op"`
	Key       string `json:"key"`
	PrevExist bool   `json:"prevExist,omitempty"`
	PrevValue string `json:"prevValue,omitempty"`
}

// contender is a holder or a waiter of a lock or an election.
type contender struct {
	held
	Limit int `json:"limit,omitempty"` // if it is more than 1
	value
}

func contenderOf(n coord.Node) *contender {
	c := &contender{
		held:  held{ID: n.Name(), TTL: n.TTL, Token: n.Created, Key: n.Key, Check: check{Op: "check", Key: n.Key, PrevExist: true}},
		value: valueOf(n.Value),
	}
	if limit := coord.LimitOf(n); limit > 1 {
		c.Limit = limit
	}
	return c
}

// terms reads what a request to join a line says.
func (c *call) terms() coord.Terms {
	return coord.Terms{Store: c.store, Dir: c.dir, TTL: c.ttl(), Value: c.body(), Once: c.once()}
}

func takeLock(c *call) error {
	line := coord.Line{Terms: c.terms(), Limit: c.number("limit", 1, maxNumber)}
	holders, err := c.acquire(line)
	if holders == nil {
		return err
	}
	return c.respond(http.StatusConflict, map[string]any{"message": "the lock is held by somebody else", "holders": holders})
}

// acquire responds with the caller's place, or returns an error, or the holders that keep the caller out.
func (c *call) acquire(line coord.Line) ([]*contender, error) {
	until := c.until()
	c.rejectOptionsIn(line.Value)
	if err := c.begin(); err != nil {
		return nil, err
	}
	lease, err := line.Acquire(c.ctx, until)
	if locked, ok := errors.AsType[*coord.LockedError](err); ok {
		others, err := c.withValues(locked.Holders[1:], defaultShown-1, c.valueBudget())
		if err != nil {
			return nil, err
		}
		return append([]*contender{contenderOf(locked.Holders[0])}, others...), nil
	}
	if err != nil {
		return nil, err
	}
	own := contenderOf(coord.Node{Key: lease.Key, Value: lease.Value, Created: lease.Token, TTL: coord.Seconds(lease.TTL)})
	return nil, c.created(own.ID, own)
}

// withValues reads the first contenders again, and leaves out those that are gone by now.
func (c *call) withValues(nodes []coord.Node, limit int, values *valueBudget) ([]*contender, error) {
	shown := []*contender{}
	for _, n := range nodes {
		if len(shown) == limit || values.full() {
			break
		}
		page, err := c.store.Get(c.ctx, n.Key, coord.Read{Limit: 1, Stale: true})
		if err = errors.Join(err, values.add(page.Node.Value)); err != nil {
			return nil, err
		}
		if page.Found {
			shown = append(shown, contenderOf(page.Node))
		}
	}
	return shown, nil
}

// lockCounts is a lock in a list.
type lockCounts struct {
	Name        string `json:"name"`
	HolderCount int    `json:"holderCount"`
	WaiterCount int    `json:"waiterCount"`
}

func countLock(name string, line coord.Listing) lockCounts {
	holders := coord.CountHolders(line.Nodes)
	return lockCounts{name, holders, len(line.Nodes) - holders}
}

func showLock(c *call) error {
	limit := c.number("limit", defaultShown, maxShown)
	if err := c.begin(); err != nil {
		return err
	}
	line, err := c.store.Contenders(c.ctx, c.dir, false)
	if err != nil {
		return err
	}
	lock := struct {
		lockCounts
		Holders []*contender `json:"holders"`
		Waiters []*contender `json:"waiters"`
	}{lockCounts: countLock(c.name, line)}
	values := c.valueBudget()
	if lock.Holders, err = c.withValues(line.Nodes[:lock.HolderCount], limit, values); err != nil {
		return err
	}
	if lock.Waiters, err = c.withValues(line.Nodes[lock.HolderCount:], limit, values); err != nil {
		return err
	}
	return c.respond(http.StatusOK, lock)
}

func showPlace(c *call) error {
	e, err := c.place(coord.Terms{Store: c.store, Dir: c.dir})
	if err != nil {
		return err
	}
	n, err := e.Read(c.ctx)
	if err != nil {
		return orLost(err)
	}
	return c.respond(http.StatusOK, contenderOf(n))
}

// renewPlace restarts the TTL of a holder or a leader.
func renewPlace(c *call) error {
	e, err := c.place(coord.Terms{Store: c.store, Dir: c.dir, TTL: c.ttl()})
	if err != nil {
		return err
	}
	n, err := e.Refresh(c.ctx)
	if err != nil {
		return orLost(err)
	}
	n.TTL = coord.Seconds(e.TTL)
	return c.respond(http.StatusOK, contenderOf(n))
}

// endPlace releases a lock, or resigns.
func endPlace(c *call) error {
	e, err := c.place(coord.Terms{Store: c.store, Dir: c.dir})
	if err != nil {
		return err
	}
	if err := e.Remove(c.ctx); err != nil {
		return orLost(err)
	}
	return c.respond(http.StatusOK, item{ID: c.id})
}

// place begins a request for the id in the path.
func (c *call) place(t coord.Terms) (coord.Entry, error) {
	if err := c.begin(); err != nil {
		return coord.Entry{}, err
	}
	e, err := t.Entry(c.ctx, c.id)
	return e, orLost(err)
}

// orLost turns the loss of what the path names into 404.
func orLost(err error) error {
	if errors.Is(err, coord.ErrRemoved) {
		return notFound("nothing is held under this id: it has expired or was ended")
	}
	return err
}

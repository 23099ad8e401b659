package coordapi

import (
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/internal/coord"
)

type election struct {
	Name       string     `json:"name"`
	Leader     *contender `json:"leader"`
	Candidates int        `json:"candidates"` // with the leader
}

func electionOf(name string, l coord.Leadership) election {
	e := election{Name: name, Candidates: l.Candidates}
	if l.Candidates > 0 {
		e.Leader = contenderOf(l.Leader)
	}
	return e
}

func campaign(c *call) error {
	holders, err := c.acquire(coord.Line{Terms: c.terms(), Limit: 1})
	if holders == nil {
		return err
	}
	return c.respond(http.StatusConflict, map[string]any{"message": "somebody else leads", "leader": holders[0]})
}

// showElection responds with the leader. A long poll waits until that is not the one with the given
// token, so it needs no history and misses no change between two polls.
func showElection(c *call) error {
	until, known := c.until(), c.index("token")
	streams := httpserver.AcceptsEventStream(c.r)
	if streams {
		c.resumeAfter() // a stream always begins with the current leader
	}
	if err := c.begin(); err != nil {
		return err
	}
	l, err := c.store.Leadership(c.ctx, c.dir, false)
	if err != nil {
		return err
	}
	if streams {
		c.streamElection(l, until)
		return nil
	}
	if known == nil {
		known = new(l.Leader.Created)
	}
	if l, err = c.awaitLeader(l, *known, until); err != nil {
		return err
	}
	return c.respond(http.StatusOK, electionOf(c.name, l))
}

// awaitLeader returns the election when its leader does not have the token, or at until.
func (c *call) awaitLeader(l coord.Leadership, token uint64, until time.Time) (_ coord.Leadership, err error) {
	for err == nil && l.Leader.Created == token && !coord.Passed(until) {
		if err = c.store.AwaitLeader(c.ctx, c.dir, l, until); err == nil {
			// The last look needs a quorum: a member that is cut off sees no change either.
			l, err = c.store.Leadership(c.ctx, c.dir, !coord.Passed(until))
		}
	}
	return l, err
}

func (c *call) streamElection(l coord.Leadership, until time.Time) {
	st := c.startStream(l.Index)
	defer st.Close()
	st.send("", l.Index, electionOf(c.name, l))
	for st.Flush() && !coord.Passed(until) {
		next, err := c.awaitLeader(l, l.Leader.Created, nextHeartbeat(until))
		switch {
		case err != nil:
			return
		case next.Leader.Created == l.Leader.Created:
			st.Heartbeat(coord.ID(next.Index))
		default:
			st.send("", next.Index, electionOf(c.name, next))
		}
		l = next
	}
}

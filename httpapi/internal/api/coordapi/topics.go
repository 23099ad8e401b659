package coordapi

import (
	"errors"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/budget"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/coord"
)

func (c *call) topic() coord.Topic { return coord.Topic{Store: c.store, Dir: c.dir} }

func publish(c *call) error {
	t, value := c.topic(), c.body()
	t.Keep, _ = c.duration("keep", time.Second)
	t.Once = c.once()
	if err := c.begin(); err != nil {
		return err
	}
	id, err := t.Publish(c.ctx, value)
	if err != nil {
		return err
	}
	return c.respond(http.StatusCreated, item{ID: id})
}

// messages is a page of a topic.
type messages struct {
	Messages []item `json:"messages"`
	missed
	Position string `json:"position"` // the next "after"

	last uint64 // the index of the last message
}

// missed says what is gone before and among the messages of a page.
type missed struct {
	Missed     int  `json:"missed"`
	Unverified bool `json:"unverified,omitempty"` // more may be gone than the history can tell
}

func readMessages(c *call) error {
	after, hasAfter := c.text("after")
	name, named := c.text("subscriber")
	limit, until := c.number("limit", defaultPage, maxPage), c.until()
	var index *uint64
	if hasAfter && after != "now" {
		index = c.parseIndex("after", after)
	}
	if named {
		c.checkName(`"subscriber"`, name)
	}
	if named && hasAfter {
		c.fail(`"after" and "subscriber" both say where to begin; give one of them`)
	}
	streams := httpserver.AcceptsEventStream(c.r)
	if streams {
		if resumed := c.resumeAfter(); resumed != nil {
			index = resumed
		}
	}
	if err := c.begin(); err != nil {
		return err
	}
	if !c.isRepeated { // "now" must not move
		var err error
		if c.position, err = c.start(name, index, after == "now"); err != nil {
			return err
		}
	}
	feed := c.topic().Feed(c.position)
	if streams {
		c.streamMessages(feed, until)
		return nil
	}
	page, err := c.nextMessages(feed, limit, until, c.valueBudget())
	if err == nil && len(page.Messages) == 0 && page.Missed == 0 && c.waits {
		_, err = c.store.Sync(c.ctx, c.dir) // a member without a quorum is silent too
	}
	if err != nil {
		return err
	}
	return c.respond(http.StatusOK, page)
}

// start returns where a reader begins: after an index, at a subscriber's position, or else with the
// next message or the oldest that is kept.
func (c *call) start(subscriber string, index *uint64, next bool) (p coord.Position, _ error) {
	now, err := c.syncTo(index)
	switch {
	case err != nil:
	case subscriber != "":
		if p, err = c.subscriber(subscriber).Load(c.ctx); errors.Is(err, coord.ErrNoSubscriber) {
			err = notFound("the topic has no such subscriber; create it with a PUT to subscribers/" + subscriber)
		}
		if index != nil {
			p.Index = *index
		}
		if p.Index > 0 { // what was kept after its position when it began can be missed too
			p.Since = min(p.Since, p.Index)
		}
	case index != nil && *index > 0:
		p = coord.Position{Index: *index, Since: *index}
	case index == nil && next:
		p = coord.Position{Index: now, Since: now}
	default:
		p.Since = now
	}
	return p, err
}

// syncTo returns the topic's current index, and rejects a position beyond it, which would skip messages to come.
func (c *call) syncTo(position *uint64) (uint64, error) {
	now, err := c.store.Sync(c.ctx, c.dir)
	if err == nil && position != nil && *position > now {
		err = apierror.Newf(apierror.Invalid, "the position %d is not one of this cluster, which is at %d", *position, now)
	}
	return now, err
}

// nextMessages returns the messages that are there. If there is nothing to tell, it waits until then.
func (c *call) nextMessages(feed *coord.Feed, limit int, until time.Time, values *valueBudget) (messages, error) {
	page := messages{Messages: []item{}}
	var gone coord.Missed
	for len(page.Messages) < limit && !values.full() {
		var wait time.Duration
		if feed.Drained() {
			if len(page.Messages) > 0 || gone.Count > 0 || coord.Passed(until) {
				break
			}
			wait = time.Until(nextHeartbeat(until))
		}
		m, err := feed.Peek(c.ctx, wait, &gone)
		if errors.Is(err, coord.ErrUnverified) {
			page.Unverified = true
			continue
		}
		page.Missed, page.Unverified = gone.Count, page.Unverified || gone.AtLeast
		if err = errors.Join(err, values.add(m.Value), c.ctx.Err()); err != nil {
			return page, err
		}
		if m.Key != "" {
			feed.Take()
			page.Messages, page.last = append(page.Messages, item{m.Name(), valueOf(m.Value)}), m.Created
		}
	}
	page.Position = coord.ID(feed.Position())
	return page, nil
}

// streamMessages reads one message at a time, so that a notice stands where the messages are missing.
func (c *call) streamMessages(feed *coord.Feed, until time.Time) {
	st := c.startStream(feed.Position())
	defer st.Close()
	memory := c.server.config.Memory.Share()
	defer memory.Close()
	for patience := coord.NoWait; !st.Failed(); {
		page, err := st.nextMessage(feed, patience, &memory)
		if err != nil {
			return
		}
		if len(page.Messages) > 0 {
			st.send("", page.last, page.Messages[0])
		} else if patience != coord.NoWait || page.Missed > 0 {
			st.Heartbeat(coord.ID(feed.Position()))
		}
		memory.Close()
		if patience = coord.NoWait; feed.Drained() { // it never waits with events that are not flushed
			if patience = nextHeartbeat(until); !st.Flush() || coord.Passed(until) {
				return
			}
		}
	}
}

// nextMessage returns a page of at most one message, after it has sent the notice of those that were missed. If it must
// wait for memory, the message stays in the feed, and is read again.
func (st *stream) nextMessage(feed *coord.Feed, until time.Time, memory *budget.Share) (page messages, _ error) {
	err := memory.Read(st.call.ctx, func() (err error) {
		page, err = st.call.nextMessages(feed, 1, until, &valueBudget{share: memory})
		until = coord.NoWait
		if page.missed != (missed{}) {
			st.send("missed", 0, page.missed)
		}
		return err
	})
	return page, err
}

package coordapi

import (
	"net/http"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/internal/coord"
)

const (
	defaultPage = 100
	maxPage     = 1000

	// Counting reads every key that it counts, so a count stops at maxCount.
	defaultMaxCount = 10_000
	highestMaxCount = 10_000_000

	// maxPageWork is the number of keys after which a page of names ends, however short it is.
	maxPageWork = 100_000
	// nameWork is what looking into one directory costs, in keys.
	nameWork = 10
)

type paging struct {
	after string
	limit int
}

func (c *call) paging() (p paging) {
	p.limit = c.number("limit", defaultPage, maxPage)
	if p.after, _ = c.text("after"); strings.Contains(p.after, "/") || p.after == "." || p.after == ".." {
		c.fail(`"after" must be a name from the page before, not %.40q`, p.after)
	}
	return p
}

func (c *call) counter() *coord.Counter {
	return &coord.Counter{Max: c.number("maxCount", defaultMaxCount, highestMaxCount)}
}

// beginRead is begin for a request whose stale reads must see every acknowledged write.
func (c *call) beginRead() error {
	if err := c.begin(); err != nil {
		return err
	}
	_, err := c.store.Sync(c.ctx, c.dir)
	return err
}

func (c *call) linkNext(after string) { rest.LinkNext(c.w.Header(), c.r, after) }

// respondPage sends a list. after is where the next page begins, or "" on the last.
func (c *call) respondPage(field string, list any, after string) error {
	page := map[string]any{field: list}
	if after != "" {
		page["after"] = after
		c.linkNext(after)
	}
	return c.respond(http.StatusOK, page)
}

// listNames responds with a page of the directories in c.dir whose names contain the option q. describe
// adds its work to the counter, and returns nil for a name that is not shown.
func listNames[T any](c *call, field string, counter *coord.Counter, describe func(name, dir string) (*T, error)) error {
	p := c.paging()
	part, _ := c.text("q")
	if err := c.beginRead(); err != nil {
		return err
	}
	list, last := []*T{}, ""
	for n, err := range c.store.Children(c.ctx, c.dir, coord.Read{After: p.after, Limit: defaultPage, KeysOnly: true, Stale: true}) {
		if err != nil {
			return err
		}
		if len(list) == p.limit || counter.Work >= maxPageWork {
			return c.respondPage(field, list, last)
		}
		last = n.Name()
		if counter.Work++; !n.Dir || !strings.Contains(last, part) {
			continue
		}
		if row, err := describe(last, n.Key); err != nil {
			return err
		} else if row != nil {
			list = append(list, row)
			counter.Work += nameWork // not for idle locks, which would push the held ones off the page
		}
	}
	return c.respondPage(field, list, "")
}

func listLocks(c *call) error {
	var counter coord.Counter
	return listNames(c, "locks", &counter, func(name, dir string) (*lockCounts, error) {
		line, err := c.store.Contenders(c.ctx, dir, true)
		if counter.Work += len(line.Nodes); len(line.Nodes) == 0 {
			return nil, err
		}
		return new(countLock(name, line)), nil
	})
}

func listElections(c *call) error {
	var counter coord.Counter
	values := c.valueBudget()
	return listNames(c, "elections", &counter, func(name, dir string) (*election, error) {
		l, err := c.store.Leadership(c.ctx, dir, true)
		if counter.Work += l.Candidates; l.Candidates == 0 {
			return nil, err
		}
		if err = values.add(l.Leader.Value); values.full() {
			counter.Work = maxPageWork
		}
		return new(electionOf(name, l)), err
	})
}

func listQueues(c *call) error {
	counter := c.counter()
	return listNames(c, "queues", counter, func(name, dir string) (*queueCounts, error) { return c.countQueue(counter, name, dir) })
}

func listTopics(c *call) error {
	counter := c.counter()
	return listNames(c, "topics", counter, func(name, dir string) (*topicCounts, error) {
		counts, _, err := c.countTopic(counter, name, dir)
		return counts, err
	})
}

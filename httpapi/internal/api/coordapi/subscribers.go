package coordapi

import (
	"errors"
	"net/http"

	"github.com/witan-kv/witan/internal/coord"
)

type subscriber struct {
	Name     string `json:"name"`
	Position string `json:"position"`
}

// lagging is a subscriber with the number of kept messages after its position.
type lagging struct {
	subscriber
	Lag     int  `json:"lag"`
	AtLeast bool `json:"atLeast,omitempty"`
}

// topicCounts is a topic in a list.
type topicCounts struct {
	Name            string `json:"name"`
	MessageCount    int    `json:"messageCount"`
	SubscriberCount int    `json:"subscriberCount"`
	Lag             int    `json:"lag"` // of the subscriber that is furthest behind
	AtLeast         bool   `json:"atLeast,omitempty"`
}

func (c *call) subscriber(name string) coord.Subscriber {
	return coord.Subscriber{Topic: c.topic(), Name: name}
}

// moveSubscriber creates a subscriber, or moves its position forward.
func moveSubscriber(c *call) error {
	c.checkName("the name of the subscriber", c.id)
	index := c.index("position")
	if err := c.begin(); err != nil {
		return err
	}
	now, err := c.syncTo(index)
	if err != nil {
		return err
	}
	s := c.subscriber(c.id)
	p, err := s.Load(c.ctx)
	if errors.Is(err, coord.ErrNoSubscriber) {
		p, err = c.createSubscriber(s, index, now)
	}
	if err == nil && index != nil {
		err = s.Save(c.ctx, &p, *index)
	}
	if err != nil {
		return err
	}
	return c.respond(http.StatusOK, subscriber{c.id, coord.ID(p.Index)})
}

// createSubscriber turns the position 0 into the index before the oldest message that is kept. So that
// message counts as missed if it expires unread, and those that are gone already do not.
func (c *call) createSubscriber(s coord.Subscriber, index *uint64, now uint64) (coord.Position, error) {
	if index != nil && *index == 0 {
		oldest, err := s.Topic.NextKept(c.ctx, 0, now+1)
		if err != nil {
			return coord.Position{}, err
		}
		index = new(oldest - 1)
	}
	if _, err := s.Create(c.ctx, index); err != nil {
		return coord.Position{}, err
	}
	return s.Load(c.ctx)
}

func removeSubscriber(c *call) error {
	if err := c.begin(); err != nil {
		return err
	}
	if err := c.subscriber(c.id).Remove(c.ctx); err != nil {
		return err
	}
	return c.respond(http.StatusOK, map[string]string{"name": c.id})
}

func showSubscriber(c *call) error {
	counter := c.counter()
	if err := c.beginRead(); err != nil {
		return err
	}
	p, err := c.subscriber(c.id).Load(c.ctx)
	if err != nil {
		return err
	}
	lag, err := c.topic().LagAfter(c.ctx, counter, p.Index)
	if err != nil {
		return err
	}
	lag.Name = c.id
	return c.respond(http.StatusOK, laggingOf(lag))
}

func laggingOf(l coord.Lag) lagging {
	return lagging{subscriber{l.Name, coord.ID(l.Index)}, l.Messages, l.AtLeast}
}

// showTopic responds with the counts of a topic, and a page of its subscribers.
func showTopic(c *call) error {
	p, counter := c.paging(), c.counter()
	if err := c.beginRead(); err != nil {
		return err
	}
	counts, lags, err := c.countTopic(counter, c.name, c.dir)
	if err != nil {
		return err
	}
	topic := struct {
		*topicCounts
		Subscribers []lagging `json:"subscribers"`
		After       string    `json:"after,omitempty"`
	}{topicCounts: counts, Subscribers: []lagging{}}
	for _, s := range lags {
		if s.Name <= p.after {
			continue
		}
		if len(topic.Subscribers) == p.limit {
			topic.After = topic.Subscribers[p.limit-1].Name
			c.linkNext(topic.After)
			break
		}
		topic.Subscribers = append(topic.Subscribers, laggingOf(s))
	}
	return c.respond(http.StatusOK, topic)
}

func (c *call) countTopic(counter *coord.Counter, name, dir string) (*topicCounts, []coord.Lag, error) {
	t := coord.Topic{Store: c.store, Dir: dir}
	kept, err := t.LagAfter(c.ctx, counter, 0)
	if err != nil {
		return nil, nil, err
	}
	lags, more, err := t.Lags(c.ctx, counter)
	counts := &topicCounts{Name: name, MessageCount: kept.Messages, SubscriberCount: len(lags), AtLeast: kept.AtLeast || more}
	for _, l := range lags {
		counts.Lag = max(counts.Lag, l.Messages)
	}
	return counts, lags, err
}

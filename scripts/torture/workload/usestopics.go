package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

const (
	topicDir       = "/topics/one" // also its route
	subscriberName = "durable"
	messagesAtOnce = 5 // few, so that a reader that is behind needs several pages
)

// topicReader reads the topic from its beginning.
type topicReader struct {
	check.Reader
	position string               // after which it goes on
	sub      *recipe.Subscription // of readByRecipe
}

func (u *Uses) startTopic(ctx context.Context) {
	u.topic.Name = topicDir
	u.start(ctx, 2, publish)
	add := func(name string) *topicReader {
		r := &topicReader{Reader: check.Reader{Name: name}, position: "0"}
		u.readers, u.topic.Readers = append(u.readers, r), append(u.topic.Readers, &r.Reader)
		return r
	}
	u.start(ctx, 1, add("the reader by route").readByRoute)
	u.start(ctx, 1, add("the reader by recipe").readByRecipe)
	u.start(ctx, 1, add("the named subscriber").readByName)
}

func publish(ctx context.Context, c *useClient) {
	s := check.Sent{Value: c.unique(), Call: c.now()}
	if c.byRoute() {
		a, _ := c.post(ctx, topicDir+"/messages", s.Value, 0, http.StatusCreated)
		s.ID = a.ID
	} else {
		c.call(ctx, func(ctx context.Context, api *client.Client) (err error) {
			s.ID, err = recipe.Topic{Client: api, Dir: topicDir}.Publish(ctx, s.Value)
			return err
		})
	}
	if s.Return = c.now(); s.ID != "" {
		c.count("messages published")
	}
	c.observe(func() { c.topic.Published = append(c.topic.Published, s) })
}

// readPage returns the number of messages that it has received, or -1 if the request has failed.
func (r *topicReader) readPage(ctx context.Context, c *useClient, query string) int {
	a := c.send(ctx, http.MethodGet, fmt.Sprintf("%s/messages?limit=%d&%s", topicDir, messagesAtOnce, query), http.StatusOK)
	if a.Status == 0 {
		return -1
	}
	for _, m := range a.Messages {
		r.Received = append(r.Received, check.Item{ID: m.ID, Value: m.Value})
	}
	r.position, r.Missed = a.Position, r.Missed+a.Missed
	c.driver.Report.Count("messages received", len(a.Messages))
	return len(a.Messages)
}

// readByRoute asks another member each time.
func (r *topicReader) readByRoute(ctx context.Context, c *useClient) {
	r.readPage(ctx, c, fmt.Sprintf("after=%s&wait=true&timeout=%v", r.position, useWait))
	c.moveOn()
}

// readByRecipe keeps one subscription through all faults.
func (r *topicReader) readByRecipe(ctx context.Context, c *useClient) {
	c.call(ctx, func(ctx context.Context, api *client.Client) (err error) {
		if r.sub == nil {
			r.sub, err = recipe.Topic{Client: api, Dir: topicDir}.Subscribe(ctx, &recipe.SubscribeOptions{FromStart: true})
		}
		if err != nil {
			return err
		}
		return r.receive(ctx, c, r.sub)
	})
}

// readByName is one subscriber, by the routes and by recipe in turn. It stores its position first, since the last Ack may
// have failed, so no message may come again.
func (r *topicReader) readByName(ctx context.Context, c *useClient) {
	if c.send(ctx, http.MethodPut, fmt.Sprintf("%s/subscribers/%s?position=%s", topicDir, subscriberName, r.position), http.StatusOK).Status == 0 {
		return
	}
	if c.moveOn(); c.byRoute() {
		r.readPage(ctx, c, "subscriber="+subscriberName)
		return
	}
	c.call(ctx, func(ctx context.Context, api *client.Client) error {
		sub, err := recipe.Topic{Client: api, Dir: topicDir}.Subscribe(ctx, &recipe.SubscribeOptions{Name: subscriberName, TTL: useTTL})
		if err != nil {
			return err
		}
		return cmp.Or(r.receive(ctx, c, sub), sub.Close(ctx))
	})
}

// receive reads and acknowledges a few messages.
func (r *topicReader) receive(ctx context.Context, c *useClient, sub *recipe.Subscription) error {
	for range messagesAtOnce {
		m, err := sub.Next(ctx)
		if missed, ok := errors.AsType[*recipe.MissedError](err); ok {
			r.Missed += missed.Count
		}
		if err != nil {
			return err
		}
		r.Received, r.position = append(r.Received, check.Item(*m)), m.ID
		c.driver.Report.Count("messages received by recipe", 1)
		if err := sub.Ack(ctx); err != nil {
			return err
		}
	}
	return nil
}

// catchUp reads on to the end of the topic.
func (r *topicReader) catchUp(ctx context.Context, c *useClient) error {
	for {
		switch r.readPage(ctx, c, "after="+r.position) {
		case 0:
			return nil
		case -1:
			return fmt.Errorf("%s cannot read on after %s", r.Name, r.position)
		}
	}
}

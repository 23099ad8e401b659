package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

// DefaultTimeout is a client's request timeout. It lies between the election timeout and the
// server's request timeout of 7 s.
const DefaultTimeout = 1500 * time.Millisecond

// Client performs operations and records them in the history of the run. It is not safe for
// concurrent use.
type Client struct {
	ID      int
	Timeout time.Duration // of a request; change it before the first one

	rec     *history.Recorder
	rng     *rand.Rand
	values  int    // values generated so far
	padding int    // see Driver.Padding
	seen    uint64 // an index that is sent with every request, unless it is 0

	endpoints *harness.Endpoints
	member    int // index into endpoints
	pinned    bool
	http      *apiclient.Client // nil while disconnected
	conn      int               // number of the current connection
	last      struct {          // identifies the connection that conn refers to
		client *apiclient.Client
		conns  int
	}

	plainAsQuorum bool
	corruption    apiclient.Corruption
}

// NewClient returns a client of the given member, modulo the number of members. Unless it is
// pinned, it moves to the next member when a request fails. Its random choices depend only on the
// seed and on id.
func (d *Driver) NewClient(id, member int, pinned bool) *Client {
	return &Client{
		ID: id, rec: d.History, endpoints: d.Endpoints, member: member % d.Endpoints.Len(), pinned: pinned,
		plainAsQuorum: d.Mutations.PlainAsQuorum, Timeout: DefaultTimeout,
		rng: d.Rand(uint64(id)),
	}
}

// OneOffClient returns a client pinned to m. Each has a new ID, because values and connection
// numbers must be unique in the history.
func (d *Driver) OneOffClient(m *procs.Member) *Client {
	d.oneOffClients++
	return d.NewClient(firstOneOffID+d.oneOffClients, m.ID, true)
}

// Do performs op, fills in its result, records it and returns it. The caller sets Kind and Key, and
// for a compare also PrevValue and optionally ByIndex.
func (c *Client) Do(ctx context.Context, op *history.Op) *history.Op {
	c.connect()
	op.Client, op.Member = c.ID, c.member
	if op.Kind.Writes() && !op.Kind.Removes() && op.Value == "" {
		op.Value = c.nextValue()
	}
	op.Call = c.rec.Clock.Now()
	answer, err := c.http.Do(ctx, c.request(op))
	op.Return = c.rec.Clock.Now()
	op.Conn = c.connection()
	if op.Kind.Writes() {
		op.Outcome = apiclient.Outcome(answer, err)
	} else {
		op.Outcome = apiclient.ReadOutcome(answer, err)
	}
	fillResult(op, answer)
	if err != nil {
		op.Err = err.Error()
	} else if op.Outcome == history.Unknown {
		op.Err = fmt.Sprintf("status %d: %s (%s)", answer.Status, answer.Message, answer.Cause)
	}
	if op.Outcome == history.Unknown && op.Kind.Writes() {
		op.Return = history.Never
	}
	c.rec.Add(op)
	if err != nil || answer.Status >= 500 {
		c.failOver()
	}
	return op
}

// SetWithRetry sets key, with a new value in each attempt, until a member acknowledges the write or
// limit has passed.
func (c *Client) SetWithRetry(ctx context.Context, key string, limit time.Duration) (*history.Op, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		op := c.Do(ctx, &history.Op{Kind: history.Set, Key: key})
		if op.Outcome == history.OK {
			return op, nil
		}
		if harness.Sleep(ctx, 20*time.Millisecond) != nil {
			return nil, fmt.Errorf("no write to %s was taken within %v: %s", key, limit, op.Err)
		}
	}
}

// Close drops the connection. The next request opens a new one.
func (c *Client) Close() {
	if c.http != nil {
		c.http.Close()
		c.http = nil
	}
}

// nextValue returns a value that is unique in the run.
func (c *Client) nextValue() string {
	c.values++
	return fmt.Sprintf("%d.%d", c.ID, c.values) + padding(c.rng, c.padding)
}

// padding returns random text of the given mean length. One in four is thirteen times as long as the others,
// because a store keeps large values apart from small ones.
func padding(rng *rand.Rand, mean int) string {
	if mean == 0 {
		return ""
	}
	length := mean / 4
	if rng.IntN(4) == 0 {
		length *= 13
	}
	text := make([]byte, length)
	for i := range text {
		text[i] = byte('a' + rng.IntN(26))
	}
	return string(text)
}

func (c *Client) connect() {
	if c.http == nil {
		if !c.pinned && c.endpoints.URL(c.member) == "" {
			c.member = c.endpoints.Next(c.member)
		}
		c.http = c.endpoints.NewClient(c.endpoints.URL(c.member), c.Timeout)
		c.http.Corruption = c.corruption
	}
}

// connection returns the number of the connection that carried the last request, counted across all
// members.
func (c *Client) connection() int {
	if c.last.client != c.http || c.last.conns != c.http.Conn() {
		c.last.client, c.last.conns = c.http, c.http.Conn()
		c.conn++
	}
	return c.conn
}

// failOver drops the connection and, unless the client is pinned, moves to the next member.
func (c *Client) failOver() {
	c.Close()
	if !c.pinned {
		c.member = c.endpoints.Next(c.member)
	}
}

// memberLeft reports whether the client is pinned to a member that has left the cluster.
func (c *Client) memberLeft() bool { return c.pinned && c.endpoints.URL(c.member) == "" }

// request encodes op (docs/internals/v2-contract.md §1.2).
func (c *Client) request(op *history.Op) apiclient.Request {
	r := apiclient.Request{Method: http.MethodPut, Key: op.Key, Form: url.Values{}, Seen: c.seen}
	switch op.Kind {
	case history.Get, history.QuorumGet:
		r.Method = http.MethodGet
	case history.Delete, history.CAD:
		r.Method = http.MethodDelete
	case history.Post:
		r.Method = http.MethodPost
	case history.Create:
		r.Form.Set("prevExist", "false")
	case history.Update:
		r.Form.Set("prevExist", "true")
	}
	if op.Kind == history.QuorumGet && !c.plainAsQuorum {
		r.Form.Set("quorum", "true")
	}
	if op.Kind == history.CAS || op.Kind == history.CAD {
		if op.ByIndex > 0 {
			r.Form.Set("prevIndex", strconv.FormatUint(op.ByIndex, 10))
		} else {
			r.Form.Set("prevValue", op.PrevValue)
		}
	}
	if op.Kind.Writes() && !op.Kind.Removes() {
		r.Form.Set("value", op.Value)
		if op.TTL > 0 {
			r.Form.Set("ttl", strconv.Itoa(op.TTL))
		}
	}
	return r
}

func fillResult(op *history.Op, a apiclient.Answer) {
	op.Header, op.Code = a.Index, a.Code
	if op.Outcome != history.OK {
		return
	}
	if a.Node != nil {
		op.Index = a.Node.ModifiedIndex
		if op.Kind == history.Post {
			op.Key = a.Node.Key
		}
		if !op.Kind.Writes() {
			op.Found, op.Value = true, a.Node.Value
		}
	}
	if a.PrevNode != nil {
		op.PrevIndex, op.PrevSeen = a.PrevNode.ModifiedIndex, a.PrevNode.Value
	}
}

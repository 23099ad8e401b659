package coordapi_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/openapi/openapitest"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// TestUses has the routes of locks, elections, barriers, queues and topics.
func TestUses(t *testing.T) {
	t.Parallel()
	onUses(t, testLock, testSemaphore, testLeavingWaiters, testElection, testBarrier, testQueue, testFailedJobs, testWaitingWorkers,
		testUnusedClaims, testRecalledClaims,
		testTopic, testSubscribers, testCopiedIDs, testIDsAboveIndex,
		testTopicStream, testUseLists, testBinaryValues, testBadInput, testOddNames, testRepeatedPosts, testRepeatedWaits)
}

// usesHistory is the number of events that the cluster of onUses keeps.
const usesHistory = 600

// onUses runs the cases one after another on three members with four groups. Each case has names of its own.
func onUses(t *testing.T, cases ...func(*usesCluster)) {
	simtest.Run(t, func(t *testing.T) {
		u := &usesCluster{T: t, Cluster: clustertest.Start(t, clustertest.Options{Members: 3, Groups: 4, EventHistory: usesHistory})}
		u.m0, u.m1, u.m2 = u.serve(0, httpapi.Config{}), u.serve(1, httpapi.Config{}), u.serve(2, httpapi.Config{})
		for _, run := range cases {
			run(u)
		}
	})
}

type usesCluster struct {
	*testing.T
	*clustertest.Cluster
	m0, m1, m2 usesPort
	calls      atomic.Int64 // of all servers to their members
	changes    atomic.Int64 // the calls that have changed a key
}

// countedNode counts the reads, writes and watches of a server.
type countedNode struct {
	*cluster.Node
	calls, changes *atomic.Int64
}

func (n countedNode) Do(ctx context.Context, c store.Command, seen uint64) (cluster.Answer, error) {
	n.calls.Add(1)
	a, err := n.Node.Do(ctx, c, seen)
	if a.Event != nil || len(a.Batch) > 0 {
		n.changes.Add(1)
	}
	return a, err
}

func (n countedNode) Get(ctx context.Context, r cluster.Read) (cluster.Answer, error) {
	n.calls.Add(1)
	return n.Node.Get(ctx, r)
}

func (n countedNode) Watch(ctx context.Context, r watch.Request) (*watch.Watcher, cluster.Answer, error) {
	n.calls.Add(1)
	return n.Node.Watch(ctx, r)
}

// serve starts one more server for member i, on that member's host.
func (u *usesCluster) serve(i int, c httpapi.Config) usesPort {
	return u.run(httpapi.NewServer(countedNode{u.Nodes[i], &u.calls, &u.changes}, c), u.Host(i))
}

func (u *usesCluster) run(s *httpapi.Server, h *simtest.Host) usesPort {
	return usesPort{t: u.T, server: s, address: apitest.RunOn(u.T, s, simtest.Listen(u.T, h))}
}

// member returns the three members in turn.
func (u *usesCluster) member(i int) usesPort { return []usesPort{u.m0, u.m1, u.m2}[i%3] }

// settle lets all that is under way happen.
func settle() { time.Sleep(100 * time.Millisecond) }

// callsOf returns the number of calls to the members that f causes.
func (u *usesCluster) callsOf(f func()) int64 {
	settle()
	before := u.calls.Load()
	f()
	settle()
	return u.calls.Load() - before
}

// expectNoChange fails if f changes a key. The index would not tell: members remove the names of earlier cases.
func (u *usesCluster) expectNoChange(f func()) {
	u.Helper()
	settle()
	before := u.changes.Load()
	f()
	settle()
	expectSame(u.T, "the changes", u.changes.Load(), before)
}

func expectSame(t *testing.T, what string, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("%s: got %.600v, want %.600v", what, fmt.Sprint(got), fmt.Sprint(want))
	}
}

// usesPort is a client of a member or of a gateway.
type usesPort struct {
	t       *testing.T
	server  *httpapi.Server // nil for a gateway
	address string
	headers []string
	wrap    func(*apitest.RawConn) // optional: changes each connection
}

func (p usesPort) with(headers ...string) usesPort {
	p.headers = append(headers, p.headers...)
	return p
}

func (p usesPort) keyed(key string) usesPort { return p.with("Idempotency-Key: " + key) }

// usesAnswer has the fields of all responses.
type usesAnswer struct {
	ID, Key, Value, Job, Name, Position, After string
	Token                                      uint64
	TTL, Try, Missed                           int
	Unverified                                 bool
	Check                                      json.RawMessage
	Leader                                     *usesAnswer

	Holders, Waiters, Messages, Jobs, Claims, Subscribers, Locks, Elections, Queues, Topics usesList

	url    string // Location
	header http.Header
}

type usesList []usesAnswer

// String has the names or the values.
func (l usesList) String() string {
	var words []string
	for _, a := range l {
		words = append(words, a.Name+a.Value)
	}
	return strings.Join(words, " ")
}

// pendingUse is a request whose response has not been looked at.
type pendingUse struct {
	*apitest.RawConn
	t       *testing.T
	request openapitest.Request
	done    chan struct{}
	resp    *http.Response
	body    []byte
	err     error
}

// send sends a line such as "POST /v2/locks/a". A third word and all that follows is the body.
func (p usesPort) send(line string) *pendingUse {
	words := append(strings.SplitN(line, " ", 3), "")
	r := &pendingUse{
		RawConn: apitest.OpenConn(p.t, p.address), t: p.t, done: make(chan struct{}),
		request: openapitest.Request{Method: words[0], Target: words[1], Body: words[2], Header: p.headers},
	}
	if p.wrap != nil {
		p.wrap(r.RawConn)
	}
	go func() {
		defer close(r.done)
		defer r.HangUp()
		if r.resp, r.err = r.Do(words[0], words[1], words[2], p.headers); r.err == nil {
			r.body, r.err = io.ReadAll(r.resp.Body)
		}
	}()
	return r
}

// begin sends a request that must wait.
func (p usesPort) begin(line string) *pendingUse {
	p.t.Helper()
	r := p.send(line)
	expectWaiting(r)
	return r
}

func (p usesPort) expect(line string, status int, texts ...string) usesAnswer {
	p.t.Helper()
	return p.send(line).expect(status, texts...)
}

// await repeats a GET until its response has a text.
func (p usesPort) await(target, text string) {
	p.t.Helper()
	poll.Until(p.t, target+" has "+text, func() bool {
		r := p.send("GET " + target)
		<-r.done
		return strings.Contains(string(r.body), text)
	})
}

func (r *pendingUse) answered() bool {
	select {
	case <-r.done:
		return true
	default:
		return false
	}
}

func expectWaiting(requests ...*pendingUse) {
	settle()
	for _, r := range requests {
		if r.t.Helper(); r.answered() {
			r.t.Fatalf("%s %s does not wait: %s, %v", r.request.Method, r.request.Target, r.body, r.err)
		}
	}
}

// expect fails unless the response has the status and the texts, and is as the OpenAPI document says.
func (r *pendingUse) expect(status int, texts ...string) (a usesAnswer) {
	r.t.Helper()
	if <-r.done; r.err != nil {
		r.t.Fatalf("%s %s: %v", r.request.Method, r.request.Target, r.err)
	}
	for _, text := range append(texts, "") {
		if r.resp.StatusCode != status || !strings.Contains(string(r.body), text) {
			r.t.Fatalf("%s %.200s: got %d %.600s, want %d with %s", r.request.Method, r.request.Target, r.resp.StatusCode, r.body, status, texts)
		}
	}
	if err := apitest.CheckDocumented(r.request, r.resp, r.body); err != nil {
		r.t.Error(err)
	}
	if status != http.StatusNoContent && r.resp.Header.Get("Content-Type") == "application/json" {
		if err := json.Unmarshal(r.body, &a); err != nil {
			r.t.Fatalf("%s: %v", r.body, err)
		}
	}
	a.url, a.header = r.resp.Header.Get("Location"), r.resp.Header
	return a
}

// usesStream reads server-sent events.
type usesStream struct {
	*apitest.RawConn
	t      *testing.T
	lines  *bufio.Reader
	lastID string
}

func (p usesPort) stream(target string) *usesStream {
	p.t.Helper()
	c := apitest.OpenConn(p.t, p.address)
	resp, err := c.Do("GET", target, "", p.with(apitest.AcceptEvents).headers)
	if err != nil || resp.Header.Get("Content-Type") != "text/event-stream" {
		p.t.Fatalf("%s: %v, %v", target, resp, err)
	}
	return &usesStream{RawConn: c, t: p.t, lines: bufio.NewReader(resp.Body)}
}

// next returns the name and the data of the next event, or "" at the end.
func (s *usesStream) next() (event string) {
	s.t.Helper()
	for {
		line, err := s.lines.ReadString('\n')
		if err == io.EOF {
			return ""
		} else if err != nil {
			s.t.Fatal(err)
		}
		switch field, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": "); field {
		case "id":
			s.lastID = value
		case "event":
			event = value + " "
		case "data":
			return event + value
		}
	}
}

// expect reads one event for each text.
func (s *usesStream) expect(texts ...string) {
	s.t.Helper()
	for _, text := range texts {
		if event := s.next(); !strings.Contains(event, text) {
			s.t.Fatalf("got the event %q, want %s", event, text)
		}
	}
}

// batchOf returns the line of a batch with n copies of an operation.
func batchOf(n int, op string) string {
	return `POST /v2/batch {"ops":[` + strings.Repeat(op+",", n-1) + op + `]}`
}

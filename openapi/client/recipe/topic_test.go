package recipe

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

func TestTopic(t *testing.T) {
	t.Parallel()
	endpoint := binaries.Start(t, "--groups", "4").URL
	for name, test := range map[string]func(fixture){
		"order": testTopicOrder, "resume": testTopicResume, "standby": testTopicStandby, "missed": testTopicMissed,
		"chain": testTopicChain, "lost answers": testTopicLostAnswers, "cost": testTopicCost, "refusals": testTopicRejections,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(newFixture(t, endpoint))
		})
	}
}

// TestTopicShortHistory has a member of its own, because it makes that forget its history.
func TestTopicShortHistory(t *testing.T) {
	t.Parallel()
	f := newFixture(t, binaries.Start(t, "--event-history", "10").URL)
	away := f.subscribe("n")
	f.wantError(away.Close(f.ctx), nil)
	want := []string{"unverified", "first", "at least 1"}
	f.publish("first")
	brief := f.topic()
	brief.Keep = time.Second
	expired := must(brief.Publish(f.ctx, "brief"))
	ops := make([]client.Op, coord.TopicPage+1)
	for i := range ops {
		ops[i] = client.Op{Op: client.OpCreateInOrder, Key: f.dir, Value: fmt.Sprint(i)}
		want = append(want, ops[i].Value)
	}
	must(f.client.Batch(f.ctx, ops...))
	f.publish("last")
	binaries.Eventually(f, "the message has expired and the history is cleared", func() bool {
		must(f.client.Set(f.ctx, "/other", "", nil))
		return isGone(errorOf(f.client.Get(f.ctx, f.dir+"/"+expired, nil))) &&
			errors.Is(errorOf(f.client.Events(f.ctx, f.dir, away.saved.Index+coord.TopicPage, nil)), client.ErrHistoryCleared)
	})
	// Unlike a named one, this subscription needs no write for each message.
	s := &Subscription{feed: f.topic().rules().Feed(coord.Position{Index: away.saved.Index, Since: away.saved.Index})}
	f.wantEqual(f.readUntil(s, "last"), append(want, "last"))
	f.wantEqual(f.readUntil(f.subscribe("n"), "0"), want[:4])
}

func (f fixture) topic() Topic { return Topic{Client: f.client, Dir: f.dir, Keep: longTTL} }

func (f fixture) publish(value string) string { return must(f.topic().Publish(f.ctx, value)) }

// post publishes as curl would.
func (f fixture) post(value string) string {
	return strings.TrimPrefix(must(f.client.CreateInOrder(f.ctx, f.dir, value, longTTL)).Node.Key, f.dir+"/")
}

func (f fixture) remove(key string) { must(f.client.Delete(f.ctx, f.dir+"/"+key, nil)) }

func (f fixture) subscribe(name string) *Subscription {
	s := must(f.topic().Subscribe(f.ctx, &SubscribeOptions{Name: name, TTL: longTTL}))
	if s.lease != nil {
		f.Cleanup(s.lease.Detach)
	}
	return s
}

// readUntil acknowledges messages up to one with the value last, and returns their values and the notices.
func (f fixture) readUntil(s *Subscription, last string) (got []string) {
	for !slices.Contains(got, last) {
		m, err := s.Next(f.ctx)
		missed, isMissed := errors.AsType[*MissedError](err)
		switch {
		case errors.Is(err, ErrUnverified):
			if !slices.Contains(got, "unverified") { // how often it comes depends on the other writes
				got = append(got, "unverified")
			}
		case isMissed && missed.AtLeast:
			got = append(got, fmt.Sprint("at least ", missed.Count))
		case isMissed:
			got = append(got, fmt.Sprint("missed ", missed.Count))
		default:
			got = append(got, must(m, err).Value)
			f.wantError(s.Ack(f.ctx), nil)
		}
	}
	return got
}

// withoutHistory returns the fixture with a client to which the event history never reaches back.
func (f fixture) withoutHistory() fixture {
	return f.through(func(r *http.Request) (*http.Response, error) {
		if r.URL.Path != "/v2/events" {
			return http.DefaultTransport.RoundTrip(r)
		}
		return &http.Response{StatusCode: http.StatusBadRequest, Body: io.NopCloser(strings.NewReader(`{"errorCode":401,"message":"cleared"}`))}, nil
	})
}

func testTopicOrder(f fixture) {
	f.publish("old")
	live := f.subscribe("")
	all := background(func() []string { return f.readUntil(live, "end") })
	var publishers sync.WaitGroup
	sent := make([][2]string, 12)
	for i := range sent {
		publishers.Go(func() {
			value := fmt.Sprint("\xff\x00", i)
			sent[i] = [2]string{[]func(string) string{f.publish, f.publish, f.post}[i%3](value), value}
		})
	}
	publishers.Wait()
	must(f.client.Set(f.ctx, f.dir+"/note", "not a message", nil))
	must(Topic{Client: f.client, Dir: f.dir + "/nested"}.Publish(f.ctx, "of another topic"))
	f.publish("end")

	slices.SortFunc(sent, func(a, b [2]string) int { return strings.Compare(a[0], b[0]) })
	want := []string{"old"}
	for _, m := range sent {
		want = append(want, m[1])
	}
	want = append(want, "end")
	f.wantEqual(<-all, want[1:])
	f.wantEqual(f.readUntil(must(f.topic().Subscribe(f.ctx, &SubscribeOptions{FromStart: true})), "end"), want)
}

func testTopicResume(f fixture) {
	f.remove(f.publish("gone before the subscription"))
	f.publish("a")
	fromStart := &SubscribeOptions{Name: "n", FromStart: true, TTL: longTTL}
	s := must(f.topic().Subscribe(f.ctx, fromStart))
	f.publish("b")
	f.post("c")
	f.wantEqual(f.readUntil(s, "a"), []string{"a"})
	f.wantEqual(s.Ack(f.ctx) != nil, true)
	f.wantEqual(must(s.Next(f.ctx)), must(s.Next(f.ctx)))
	f.wantError(s.Close(f.ctx), nil)

	s = must(f.topic().Subscribe(f.ctx, fromStart))
	f.wantEqual(f.readUntil(s, "c"), []string{"b", "c"})

	// On a quiet topic the position follows the cluster.
	before := s.saved.Index
	f.forKeys(client.Op{Op: client.OpSet}, f.dir+"/noise", idleSave/4+1) // four groups
	ctx, cancel := context.WithCancel(f.ctx)
	idle := background(func() error { return errorOf(s.Next(ctx)) })
	binaries.Eventually(f, "the position moves", func() bool { return must(f.client.Get(f.ctx, s.named.Key(), nil)).Node.Value != fmt.Sprint(before) })
	cancel()
	f.wantError(<-idle, context.Canceled)
	f.wantError(s.Close(f.ctx), nil)
}

func testTopicStandby(f fixture) {
	// Without its watch, the first subscriber notices as little as a paused one.
	paused := f.through(func(r *http.Request) (*http.Response, error) {
		if strings.Contains(r.URL.Path, "/lock/") && r.URL.Query().Has("wait") {
			<-r.Context().Done()
			return nil, r.Context().Err()
		}
		return http.DefaultTransport.RoundTrip(r)
	}).subscribe("n")
	f.publish("a")
	f.publish("b")
	must(paused.Next(f.ctx))
	f.wantError(errorOf(f.topic().TrySubscribe(f.ctx, &SubscribeOptions{Name: "n"})), ErrLocked)
	standby := background(func() *Subscription { return f.subscribe("n") })
	must(f.client.Delete(f.ctx, paused.Lease().Key(), nil))

	s := <-standby
	f.wantError(paused.Ack(f.ctx), ErrLost)
	f.wantEqual(f.readUntil(s, "b"), []string{"a", "b"})
	f.wantError(paused.Ack(f.ctx), ErrLost)
	f.wantEqual(must(f.client.Get(f.ctx, s.named.Key(), nil)).Node.Value, fmt.Sprint(s.saved.Index))
}

func testTopicMissed(f fixture) {
	s := f.subscribe("n")
	f.remove(f.publish("x"))
	f.remove(f.post("x"))
	f.publish("a")
	f.remove(f.post("x"))
	f.wantEqual(errorOf(s.Next(f.ctx)), &MissedError{Count: 2})
	f.wantError(s.Close(f.ctx), nil)

	// A notice is repeated like a message, and the one about the newest does not wait for another.
	s = f.subscribe("n")
	f.wantEqual(f.readUntil(s, "missed 1"), []string{"missed 2", "a", "missed 1"})
	failing := f.publish("fails until it is gone")
	must(s.Next(f.ctx))
	f.remove(failing)
	f.publish("b")
	f.wantEqual(f.readUntil(s, "b"), []string{"missed 1", "b"})
}

// testTopicChain compares what a subscriber without the history is told with what has happened.
func testTopicChain(f fixture) {
	random := rand.New(rand.NewPCG(1, 2))
	s := f.withoutHistory().subscribe("")
	s.feed.Listing = true
	for round := range 25 {
		var want []string
		for i := range random.IntN(5) {
			value := fmt.Sprint(round, ".", i)
			switch kind := random.IntN(6); kind {
			case 0, 1:
				f.publish(value)
			case 2:
				f.post(value)
			case 3:
				f.remove(f.post(value))
				continue // it leaves no trace
			default:
				id := f.publish(value)
				f.remove(id)
				if value = "missed"; kind == 5 {
					var index uint64
					must(fmt.Sscanf(id, "%d", &index))
					f.remove("_links/" + coord.ID(index+4))
				}
			}
			want = append(want, value)
		}
		[]func(string) string{f.publish, f.post}[round%2]("end")
		got := f.readUntil(s, "end")
		isNotice := func(v string) bool { return v == "missed" || strings.HasPrefix(v, "at least") }
		f.wantEqual(slices.ContainsFunc(got, isNotice), slices.ContainsFunc(want, isNotice))
		f.wantEqual(slices.DeleteFunc(got, isNotice), append(slices.DeleteFunc(want, isNotice), "end"))
	}
}

func testTopicLostAnswers(f fixture) {
	// unsure makes the next batch fail after it was applied, or before, and then calls meanwhile.
	unsure := func(applied bool, meanwhile func()) fixture {
		failed := false
		return f.through(func(r *http.Request) (*http.Response, error) {
			if r.URL.Path != "/v2/batch" || failed {
				return http.DefaultTransport.RoundTrip(r)
			}
			if failed = true; applied {
				must(http.DefaultTransport.RoundTrip(r)).Body.Close()
			}
			meanwhile()
			return nil, io.ErrUnexpectedEOF
		})
	}
	s := unsure(true, func() {}).subscribe("n")
	others := func() { f.post("other"); f.publish("other") }
	for _, c := range []struct {
		applied   bool
		meanwhile func()
		want      []string
	}{
		{true, func() {}, []string{"ours"}},
		{true, others, []string{"ours", "other", "other"}},
		{false, func() {}, []string{"ours"}},
		{false, others, []string{"other", "other", "ours"}},
	} {
		id := unsure(c.applied, c.meanwhile).publish("ours")
		f.wantEqual(must(f.client.Get(f.ctx, f.dir+"/"+id, nil)).Node.Value, "ours")
		f.publish("end")
		s.named.Topic = unsure(c.applied, func() {}).topic().rules() // for an Ack
		f.wantEqual(f.readUntil(s, "end"), append(c.want, "end"))
	}

	ctx, cancel := context.WithCancel(f.ctx)
	f.wantError(errorOf(unsure(true, cancel).topic().Publish(ctx, "")), client.ErrOutcomeUnknown)
	expireLinks := func() { must(f.client.Delete(f.ctx, f.dir+"/_links", &client.DeleteOptions{Recursive: true})) }
	f.wantError(errorOf(unsure(true, expireLinks).topic().Publish(f.ctx, "")), client.ErrOutcomeUnknown)
}

func testTopicCost(f fixture) {
	var bytesRead, requests int
	counted := f.through(func(r *http.Request) (*http.Response, error) {
		resp, err := http.DefaultTransport.RoundTrip(r)
		if err != nil || r.UserAgent() == client.ProbeUserAgent {
			return resp, err
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		bytesRead, requests = bytesRead+len(body), requests+1
		answer := *resp
		answer.Body = io.NopCloser(bytes.NewReader(body))
		return &answer, err
	})
	must(f.client.Batch(f.ctx, slices.Repeat([]client.Op{{Op: client.OpCreateInOrder, Key: f.dir}}, 300)...))
	s := counted.subscribe("")
	counted.publish("one")
	f.readUntil(s, "one")
	if requests != 5 || bytesRead > 3000 {
		f.Errorf("a message behind 300 others costs %d requests and %d bytes", requests, bytesRead)
	}
}

func testTopicRejections(f fixture) {
	must(f.client.Set(f.ctx, f.dir+"/_subscribers/ahead/position", "999999999999", nil))
	must(f.client.Set(f.ctx, f.dir+"/file", "", nil))
	for want, err := range map[string]error{
		"below the root":  errorOf(Topic{Client: f.client}.Publish(f.ctx, "")),
		"too short":       errorOf(Topic{Client: f.client, Dir: f.dir, Keep: -1}.Publish(f.ctx, "")),
		"Not a directory": errorOf(Topic{Client: f.client, Dir: f.dir + "/file"}.Subscribe(f.ctx, nil)),
		"one part":        errorOf(f.topic().Subscribe(f.ctx, &SubscribeOptions{Name: "a/b"})),
		"not an index":    errorOf(f.topic().Subscribe(f.ctx, &SubscribeOptions{Name: "ahead", TTL: longTTL})),
	} {
		if !strings.Contains(fmt.Sprint(err), want) {
			f.Errorf("got error %v, want one with %q", err, want)
		}
	}
	f.wantEqual(must(f.client.Count(f.ctx, f.dir+"/_subscribers/ahead/lock", nil)), int64(0))
}

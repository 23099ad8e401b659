//go:build e2e && linux

package clienttest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

func TestE2ELostResponses(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{})
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		// Both endpoints are the proxy, so that a careless client would repeat a write at once.
		front := newProxy(t, s.Members[0].Client)
		p := connect(t, l, front.URL, front.URL+"/")
		count := func(target, text string, want int) {
			t.Helper()
			if got := s.request(t, "GET", target, ""); strings.Count(got, text) != want {
				t.Fatalf("want %s %d times in %s", text, want, got)
			}
		}
		p.do("set", args{"key": "/" + p.name, "value": "first"}).ok() // the next write reuses the connection
		front.lose(t, "PUT", "/v2/keys/")
		p.do("set", args{"key": "/" + p.name, "value": "once"}).fails("OutcomeUnknown")
		s.await(t, "/v2/keys/"+p.name+"?quorum=true", "once")
		count("/v2/history/"+p.name, `"action"`, 2)
		front.lose(t, "GET", "/v2/keys/")
		p.do("get", args{"key": "/" + p.name}).want("once")

		for range 3 { // more often than there are endpoints
			front.lose(t, "POST", "/jobs")
			front.lose(t, "POST", "/messages")
		}
		p.do("push", args{"name": p.name, "value": "job"}).ok()
		count("/v2/queues/"+p.name+"/jobs", `"id"`, 1)
		p.do("publish", args{"name": p.name, "value": "message"}).ok()
		count("/v2/topics/"+p.name+"/messages", `"id"`, 1)

		front.lose(t, "POST", "/claims")
		job := p.do("claim", args{"name": p.name, "ttl": 600}).want("job")
		front.lose(t, "DELETE", "/claims/")
		p.do("finish", job.of()).ok()
		count("/v2/queues/"+p.name+"/jobs", `"id"`, 0)

		front.lose(t, "POST", "/locks/")
		holder := p.do("lock", args{"name": p.name, "ttl": 600}).ok()
		count("/v2/locks/"+p.name, `"holderCount":1,"waiterCount":0`, 1)
		front.lose(t, "DELETE", "/locks/")
		p.do("release", holder.of()).ok()

		front.lose(t, "POST", "/barriers/")
		waiting := p.do("barrier", args{"name": p.name, "count": 2})
		wantText(t, s.request(t, "POST", "/v2/barriers/"+p.name+"?count=2", ""), `"passed":true`)
		waiting.ok()
	})
}

// The grant arrives after its lease has expired, and somebody else holds the lock.
func TestE2ELateGrant(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.Members[0].Client)
		p := connect(t, l, front.URL)
		caught, deliver := front.delay("POST", "/locks/")
		// After a slow probe, the waiter repeats its request. That would fetch the grant in time, and keep the lock.
		admit := front.withhold("POST", 1)
		waiter := p.do("lock", args{"name": p.name, "ttl": 3})
		await(t, caught)
		ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
		defer cancel()
		other, err := recipe.Lock{Client: s.goes, Dir: "/locks/" + p.name}.Acquire(ctx)
		must(t, err)
		deliver()
		admit()
		s.await(t, "/v2/locks/"+p.name, `"waiterCount":1`)
		waiter.pending()
		must(t, other.Release(t.Context()))
		var token uint64
		if waiter.result(&token); token <= other.Token() {
			t.Errorf("the token %d follows %d", token, other.Token())
		}
	})
}

// The client closes while it confirms a late claim. The job has not run, so it must return to the queue.
func TestE2ECloseDuringALateClaim(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.last().Client)
		p := connect(t, l, front.URL)
		p.do("push", args{"name": p.name, "value": "job"}).ok()
		granted, deliver := front.delay("POST", "/claims")
		confirming, _ := front.delay("PUT", "/claims/")
		claim := p.do("claim", args{"name": p.name, "ttl": 19})
		await(t, granted)
		s.outlast(t, 1) // more than 5 % of the TTL
		deliver()
		await(t, confirming)
		p.do("close", nil).ok()
		claim.fails("Closed")
		s.await(t, "/v2/queues/"+p.name+"/jobs", `"state":"ready"`)
	})
}

// Renewals no longer arrive, so the holder must give up by its own clock, while its key still exists.
func TestE2EHolderWithoutResponses(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	silent, err := net.Listen("tcp", "127.0.0.1:0") // it accepts nothing
	must(t, err)
	defer silent.Close()
	var holders sync.WaitGroup
	for _, l := range drivers.Languages() {
		front := newProxy(t, s.Members[0].Client)
		p := connect(t, l, front.URL)
		holder := p.do("lock", args{"name": p.name, "ttl": 15}).ok()
		front.point(t, "http://"+silent.Addr().String())
		holders.Go(func() {
			if err := p.do("await_lost", holder.of()).Decode(poll.Limit, new(bool)); err != nil {
				t.Errorf("%s: %v", p.name, err)
			}
			var lock struct{ Holders []struct{ TTL int } }
			err := s.last().GetJSON(t.Context(), "/v2/locks/"+p.name, &lock)
			if hasTimeToStop := len(lock.Holders) == 1 && lock.Holders[0].TTL > 1; !hasTimeToStop {
				t.Errorf("%s has noticed the loss too late: %+v, %v", p.name, lock, err)
			}
		})
	}
	holders.Wait()
}

// The TTL begins when the member applies a renewal, so the time that its response takes must not prolong the lease.
func TestE2EDelayedRenewal(t *testing.T) {
	t.Parallel()
	const ttl, lostAfter = 10, 8
	s := newSite(t, procs.Config{Members: 1})
	silent := "http://" + serveTCP(t, staySilent)
	inParallel(t, func(t *testing.T, l drivers.Language) {
		front := newProxy(t, s.last().Client)
		p := connect(t, l, front.URL)
		holder := p.do("lock", args{"name": p.name, "ttl": ttl}).ok()
		caught, deliver := front.delay("PUT", "/locks/")
		await(t, caught)
		front.point(t, silent)
		clock := "/v2/keys/since-the-renewal/" + p.name
		s.request(t, "PUT", fmt.Sprint(clock, "?ttl=", lostAfter), "")
		s.outlast(t, 1) // the renewal waits for two seconds
		deliver()
		s.await(t, clock+"?quorum=true", `"errorCode":100`)
		p.do("lost", holder.of()).want(true)
	})
}

func TestE2EPausedHolder(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{})
	type paused struct{ lock, job call }
	var all []paused
	for _, p := range s.connectAll() {
		p.do("push", args{"name": p.name, "value": "job"}).ok()
		all = append(all, paused{p.do("lock", args{"name": p.name, "ttl": 4}).ok(), p.do("claim", args{"name": p.name, "ttl": 4}).ok()})
		p.pause()
	}
	for _, held := range all {
		p := held.lock.p
		lease, err := recipe.Lock{Client: s.goes, Dir: "/locks/" + p.name}.Acquire(t.Context())
		must(t, err)
		job, err := recipe.Queue{Client: s.goes, Dir: "/queues/" + p.name}.Pop(t.Context())
		must(t, err)
		// The questions are waiting when the program wakes up, before it can have heard from a member.
		questions := []call{p.do("lost", held.lock.of()), p.do("lost", held.job.of())}
		p.resume()
		for _, question := range questions {
			question.want(true)
		}
		p.do("batch", args{"lease": held.lock.ID, "ops": []args{{"op": "set", "key": "/late", "value": "write"}}}).fails("NotFound")
		p.do("finish", held.job.of()).fails("LeaseLost")
		p.do("release", held.lock.of()).fails("LeaseLost")
		must(t, job.Ack(t.Context()))
		must(t, lease.Release(t.Context()))
	}
}

// All languages and Go increment one counter under one lock, and work on one queue.
func TestE2EContention(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{})
	const rounds = 10
	s.put(t, "/counter", "0")
	programs := s.connectAll()
	contenders := []func() error{func() error { return incrementInGo(t.Context(), s) }}
	for _, p := range programs {
		contenders = append(contenders, p.increment, p.increment) // two threads share the client
	}
	var running sync.WaitGroup
	for _, increment := range contenders {
		running.Go(func() {
			for range rounds {
				if err := increment(); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	running.Wait()
	wantText(t, s.request(t, "GET", "/v2/keys/counter?quorum=true", ""), fmt.Sprintf(`"value":"%d"`, rounds*len(contenders)))

	// In each round, everybody adds a job and claims one at the same time.
	queue := recipe.Queue{Client: s.goes, Dir: "/queues/shared"}
	done := map[string]int{}
	for round := range rounds {
		var claims []call
		for _, p := range programs {
			claims = append(claims, p.do("claim", args{"name": "shared"}))
			p.do("push", args{"name": "shared", "value": fmt.Sprint(p.name, round)})
		}
		_, err := queue.Push(t.Context(), fmt.Sprint("go", round))
		must(t, err)
		job, err := queue.Pop(t.Context())
		must(t, err)
		done[job.Value]++
		for _, claim := range claims {
			var value string
			claim.result(&value).p.do("finish", claim.of()).ok()
			done[value]++
		}
		must(t, job.Ack(t.Context()))
	}
	if len(done) != rounds*(len(programs)+1) {
		t.Errorf("the jobs have run this often: %v", done)
	}
	wantText(t, s.request(t, "GET", "/v2/queues/shared/jobs", ""), `"jobs":[]`)
}

func (p *program) increment() error {
	holder := p.do("lock", args{"name": "shared"})
	var text string
	if err := errors.Join(holder.Decode(poll.Limit, new(any)), p.do("get", args{"key": "/counter"}).Decode(poll.Limit, &text)); err != nil {
		return fmt.Errorf("%s: %w", p.name, err)
	}
	count, _ := strconv.Atoi(text)
	return errors.Join(
		p.do("set", args{"key": "/counter", "value": strconv.Itoa(count + 1)}).Decode(poll.Limit, new(any)),
		p.do("release", holder.of()).Decode(poll.Limit, new(any)),
	)
}

func incrementInGo(ctx context.Context, s *site) error {
	lease, err := recipe.Lock{Client: s.goes, Dir: "/locks/shared", TTL: time.Minute}.Acquire(ctx)
	if err != nil {
		return err
	}
	read, err := s.goes.Get(ctx, "/counter", &client.GetOptions{Quorum: true})
	if err != nil {
		return err
	}
	count, _ := strconv.Atoi(read.Node.Value)
	_, err = s.goes.Set(ctx, "/counter", strconv.Itoa(count+1), nil)
	return errors.Join(err, lease.Release(ctx))
}

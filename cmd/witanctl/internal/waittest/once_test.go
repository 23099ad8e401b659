package waittest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// losing returns a client that loses the response to its nth write, and notices that after a delay. Unless
// batchStatus is 0, its batches fail with that status.
func (s *site) losing(nth int32, delay time.Duration, batchStatus int) *client.Client {
	next := s.transport()
	var writes atomic.Int32
	return must(client.New(client.Config{Endpoints: s.addresses, Transport: transportFunc(func(r *http.Request) (*http.Response, error) {
		if batchStatus != 0 && r.URL.Path == "/v2/batch" {
			return &http.Response{StatusCode: batchStatus, Body: http.NoBody}, nil
		}
		resp, err := next.RoundTrip(r)
		if err != nil || r.Method == http.MethodGet || writes.Add(1) != nth {
			return resp, err
		}
		_ = resp.Body.Close()
		select {
		case <-time.After(delay):
		case <-r.Context().Done():
		}
		return nil, io.ErrUnexpectedEOF
	})}))
}

// meet lets c arrive last at a barrier for two.
func (s *site) meet(c *client.Client, ttl time.Duration) error {
	pass := func(c *client.Client) error {
		return recipe.CyclicBarrier{Client: c, Dir: "/barriers/b", Count: 2, TTL: ttl}.WaitUntil(s.t.Context(), time.Now().Add(30*time.Second))
	}
	first := make(chan error)
	go func() { first <- pass(s.admin) }()
	time.Sleep(time.Second)
	last := pass(c)
	return errors.Join(<-first, last)
}

// jobs takes all jobs of a queue.
func (s *site) jobs(dir string) (ids, values []string) {
	time.Sleep(2 * time.Second) // for delayed jobs
	q := recipe.Queue{Client: s.admin, Dir: dir}
	for {
		job, err := q.TryPop(s.t.Context())
		if errors.Is(err, recipe.ErrEmpty) {
			return ids, values
		}
		ids, values = append(ids, must(job, err).ID), append(values, job.Value)
		must(0, job.Ack(s.t.Context()))
	}
}

func TestLostResponseToAWrite(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := newSite(t, clustertest.Options{Members: 1, Groups: *groups})
		for nth := int32(1); nth <= 3; nth++ {
			for _, noticed := range []time.Duration{0, time.Second, time.Minute} {
				name := fmt.Sprintf("write %d, noticed after %v", nth, noticed)
				for _, ttl := range []time.Duration{3 * time.Second, time.Minute} {
					if err := s.meet(s.losing(nth, noticed, 0), ttl); err != nil {
						t.Errorf("%s, barrier with TTL %v: %v", name, ttl, err)
					}
				}
				for variant := range 4 { // with and without MaxDepth and a delay
					q := recipe.Queue{Client: s.losing(nth, noticed, 0), Dir: "/queues/q", MaxDepth: variant & 2}
					ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second) // witanctl's --total-timeout
					pushed, err := q.PushOnce(ctx, []string{"a", "\xff"}, time.Duration(variant&1)*time.Second)
					cancel()
					if ids, values := s.jobs(q.Dir); err != nil || fmt.Sprint(ids) != fmt.Sprint(pushed) || strings.Join(values, "") != "a\xff" {
						t.Errorf("%s, push %d: got %v, %v, and the queue has %v %q", name, variant, pushed, err, ids, values)
					}
				}
			}
		}
	})
}

// A record is impossible with etcd, with a narrow role, and beside the largest values.
func TestWritesWithoutARecord(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := newSite(t, clustertest.Options{Members: 1})
		for _, status := range []int{http.StatusNotFound, http.StatusUnauthorized, http.StatusRequestEntityTooLarge} {
			if err := s.meet(s.losing(0, 0, status), 0); err != nil {
				t.Errorf("barrier after %d: %v", status, err)
			}
			for nth, want := range map[int32]error{0: nil, 1: client.ErrOutcomeUnknown} {
				_, err := recipe.Queue{Client: s.losing(nth, 0, status), Dir: "/queues/q"}.PushOnce(t.Context(), []string{"a"}, 0)
				if ids, _ := s.jobs("/queues/q"); !errors.Is(err, want) || len(ids) != 1 {
					t.Errorf("push after %d: got %v and the jobs %v, want %v and one job", status, err, ids, want)
				}
			}
		}
		q := recipe.Queue{Client: s.losing(3, 0, http.StatusRequestEntityTooLarge), Dir: "/queues/q"}
		_, err := q.PushOnce(t.Context(), []string{"a"}, time.Second)
		if ids, _ := s.jobs(q.Dir); !errors.Is(err, client.ErrOutcomeUnknown) || len(ids) != 1 {
			t.Errorf("a large delayed job: got %v and the jobs %v", err, ids)
		}
	})
}

package waittest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/openapi/client"
)

func TestServicesPollNeverGoesBack(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := newSite(t, clustertest.Options{Members: 3, Groups: *groups})
		var list struct {
			Index     uint64
			View      string
			Instances []any
		}
		await := func(member int, ahead uint64, timeout string) error {
			return s.send(member, "GET", fmt.Sprintf("/v2/services/web?wait=true&waitIndex=%d&view=%s&timeout=%s", list.Index+1+ahead, list.View, timeout), "", &list)
		}
		for i, instance := range []string{"/v2/services/web/a?ttl=1h", "/v3/keys//services/web/b"} {
			time.Sleep(5 * time.Second)
			s.cutOff(0)
			poll.UntilNil(t, func() error { return s.send(2, "PUT", instance, `{"address":"192.0.2.1:80"}`, nil) })
			must(0, s.send(2, "GET", "/v2/services/web?quorum=true", "", &list))
			if err := await(0, 0, "1s"); !strings.Contains(fmt.Sprint(err), "503") {
				t.Errorf("%s: got %v and %v, want 503", instance, err, list)
			}
			s.world.Heal()
			poll.UntilNil(t, func() error { return await(0, 0, "1ms") })
			if len(list.Instances) != i+1 {
				t.Errorf("%s: after catching up: %v", instance, list)
			}
		}
		began := time.Now()
		if err := await(2, 1000, "1m"); err != nil || time.Since(began) > recovery {
			t.Errorf("with the list of a replaced cluster: %v after %v", err, time.Since(began))
		}
	})
}

// A member can be behind a watch's index although the cluster is still the same.
func TestOnlyAReplacedClusterEndsAWatch(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := newSite(t, clustertest.Options{Members: 1, Groups: 4})
		for range 10 {
			must(s.admin.Set(t.Context(), "/busy", "", nil))
		}
		for _, key := range []string{"/a", "/b", "/c", "/"} { // in idle groups too
			for _, since := range []uint64{s.admin.Index() + 1, 1e6} {
				ctx, cancel := context.WithTimeout(t.Context(), 12*time.Second)
				for r, err := range s.admin.Watch(ctx, key, &client.WatchOptions{Since: since}) {
					if !errors.Is(err, context.DeadlineExceeded) {
						t.Errorf("%s from %d: %v, %v", key, since, r, err)
					}
				}
				cancel()
			}
		}
	})
}

func TestWatchResumesFromTheShutdown(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := newSite(t, clustertest.Options{Members: 1})
		w := &waiter{site: s, id: "quiet", addresses: s.addresses}
		result := make(chan error)
		go func() { result <- watch(client.WatchOptions{})(t.Context(), w) }()
		time.Sleep(2 * time.Second)
		for range eventHistory + 1 { // before the first heartbeat
			must(s.admin.Set(t.Context(), "/busy", "", nil))
		}
		s.stop(0)
		s.start(0)
		w.request(setKey)
		if err := <-result; err != nil {
			t.Error(err)
		}
	})
}

func TestStreamReplaysWithoutAQuorum(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := newSite(t, clustertest.Options{Members: 3})
		w := &waiter{site: s, id: "old", addresses: s.addresses[2:]}
		w.request(setKey)
		s.cutOff(2)
		ctx, cancel := context.WithTimeout(t.Context(), recovery)
		defer cancel()
		if err := watch(client.WatchOptions{Stream: true, Since: 1})(ctx, w); err != nil {
			t.Error(err)
		}
	})
}

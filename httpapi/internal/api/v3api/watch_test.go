package v3api_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/admission"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

// TestV3WatchStream goes through docs/internals/v3-contract.md §6.
func TestV3WatchStream(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := startWatchedMember(t, httpapi.Config{
			WatchProgressInterval: time.Millisecond, Limits: httpserver.Limits{MaxRequestBytes: 1 << 10},
		})
		conn := m.connect()

		// Ids and rejections.
		s := m.openWatches(conn)
		for _, fields := range []string{
			`key:"a"`, `key:"x" watch_id:1`, `key:"x" watch_id:1`, `key:"b" range_end:"b"`, `key:"x" start_revision:-1`, `key:"y"`,
		} {
			s.create(fields)
		}
		s.expect("0@1 created", "1@1 created",
			"-1@1 created canceled (mvcc: duplicate watch ID provided on the WatchStream)",
			"-1@1 created canceled (mvcc: watcher range is empty)",
			"-1@1 created canceled (etcdserver: mvcc: required revision has been compacted)",
			"2@1 created")
		s.ask(`cancel_request{watch_id:77}`)
		s.ask(``)
		s.ask(`cancel_request{watch_id:2}`)
		s.create(`key:"z"`)
		s.expect("2@1 canceled", "3@1 created")

		// A stream that is half closed lives on, and a canceled watch does not.
		m.must(nil, s.CloseSend())
		m.set("1", "y", "b", "a")
		s.expect("0@2 PUT a=1")
		m.set("2", "a")
		s.expect("0@3 PUT a=2")
		m.remove("a", "c")
		s.expect("0@4 DELETE a=")
		m.set("3", "q")

		// The past, with previous values and filters.
		s = m.openWatches(conn)
		s.create(`key:"a" range_end:"c" start_revision:1 prev_kv:true`)
		s.expect("0@5 created", "0@5 PUT b=1 PUT a=1 PUT a=2<1 DELETE a=<2 DELETE b=<1")
		s.create(`range_end:"\0" start_revision:2 filters:NOPUT`)
		s.expect("1@5 created", "1@5 DELETE a= DELETE b=")

		// Compaction.
		m.compact(4)
		s.create(`key:"a" start_revision:3`)
		s.expect("2@5 created", "2@0 canceled compacted at 4")
		s.create(`key:"a" start_revision:4 prev_kv:true`)
		s.expect("3@5 created", "3@5 DELETE a=")
		s.ask(`cancel_request{watch_id:2}`)
		s.expect("2@5 canceled")

		// Progress requests. Each is answered, but not while a watch starts later than after the present.
		s = m.openWatches(conn)
		s.ask(`progress_request{}`)
		s.expect("-1@5")
		s.create(`key:"q" start_revision:5`)
		s.ask(`progress_request{}`)
		s.ask(`progress_request{}`)
		s.expect("0@5 created", "0@5 PUT q=3", "-1@5", "-1@5")
		s.create(`key:"f" start_revision:7`)
		s.ask(`progress_request{}`)
		s.create(`key:"g"`)
		s.expect("1@5 created", "2@5 created")
		m.set("4", "other")
		s.expect("-1@6")
		s.create(`key:"f" start_revision:100`)
		s.ask(`progress_request{}`)
		s.ask(`cancel_request{watch_id:3}`)
		s.expect("3@6 created", "3@6 canceled", "-1@6")

		// Fragments. Their limit is that of a request and 512 KiB.
		whole := m.openWatches(conn)
		whole.create(`key:"f" range_end:"g"`)
		whole.expect("0@6 created")
		s.create(`key:"f1" range_end:"g" fragment:true`)
		s.expect("4@6 created")
		m.set(strings.Repeat("v", 200<<10), "f1", "f2", "f3")
		s.expect("4@7 fragment PUT f1=vvv PUT f2=vvv", "4@7 PUT f3=vvv")
		whole.expect("0@7 PUT f1=vvv PUT f2=vvv PUT f3=vvv")

		// Notifications go to idle watches that ask for them and have begun.
		s = m.openWatches(conn)
		s.create(`key:"n"`)
		s.create(`key:"n" progress_notify:true start_revision:100`)
		s.create(`key:"n" progress_notify:true`)
		s.expect("0@7 created", "1@7 created", "2@7 created", "2@7", "2@7")

		m.must(nil, m.server.Close(m.ctx))
		if _, err := whole.Recv(); status.Code(err) != codes.Unavailable {
			t.Errorf("at a stop, the stream ends with %v", err)
		}
	})
}

func TestV3WatchesCountAgainstTheLimit(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		m := startWatchedMember(t, httpapi.Config{Admission: admission.Limits{Watches: 2}})
		conn := m.connect()
		s := m.openWatches(conn)
		s.create(`key:"a"`)
		s.create(`key:"b"`)
		s.ask(`cancel_request{watch_id:0}`)
		s.create(`key:"c"`)
		s.create(`key:"d"`)
		s.expect("0@1 created", "1@1 created", "0@1 canceled", "2@1 created")
		if _, err := s.Recv(); status.Code(err) != codes.Unavailable || !strings.Contains(err.Error(), "--max-watches is 2") {
			t.Fatalf("above the limit: %v", err)
		}
		s = m.openWatches(conn) // the stream has given its watches back
		s.create(`key:"a"`)
		s.create(`key:"b"`)
		s.expect("0@1 created", "1@1 created")
	})
}

// An answer to a progress request comes after every event up to its revision, and before all later ones.
func TestV3ProgressIsExactUnderWrites(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		// Every write is sent to all watches, so writers without a limit could outrun the reader for ever.
		const watches, answers, writesPerAnswer = 40, 100, 16
		turns := make(chan struct{}, answers*writesPerAnswer)
		c := clustertest.Start(t, clustertest.Options{})
		m := serveWatchedMember(t, c, httpapi.Config{})
		c.Host(0).SlowDisk(time.Millisecond) // the writes outlast the way of a request
		ctx, stop := context.WithCancel(m.ctx)
		var writers sync.WaitGroup
		defer writers.Wait()
		defer stop()
		defer close(turns)
		for range 4 {
			writers.Go(func() {
				for range turns {
					if _, err := m.Put(ctx, &pb.PutRequest{Key: []byte("k")}); err != nil {
						return
					}
				}
			})
		}
		s := m.openWatches(m.connect())
		var last []int64 // by watch, the revision of its last event
		for answered := range answers {
			before := m.Header().Revision
			for range writesPerAnswer {
				turns <- struct{}{}
			}
			poll.Until(t, "writes are in flight", func() bool { return m.Header().Revision > before })
			if answered < watches {
				s.create(`key:"k" start_revision:2`)
				last = append(last, 1)
			}
			asked := m.Header().Revision
			s.ask(`progress_request{}`)
			r := s.next()
			for ; r.WatchId >= 0; r = s.next() {
				for _, e := range r.Events {
					if last[r.WatchId]++; e.Kv.ModRevision != last[r.WatchId] {
						t.Fatalf("watch %d got revision %d, want %d", r.WatchId, e.Kv.ModRevision, last[r.WatchId])
					}
				}
			}
			for id, revision := range last {
				if revision != r.Header.Revision || revision < asked {
					t.Fatalf("asked at %d and answered with %d, when watch %d is at %d", asked, r.Header.Revision, id, revision)
				}
			}
		}
	})
}

func TestV3SlowWatchersDelayNobody(t *testing.T) {
	if testing.Short() {
		t.Skip("writes 20 MB")
	}
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		const writes = 600
		m := startWatchedMember(t, httpapi.Config{})
		conn := m.connect()
		prompt, slow, lost := m.openWatches(conn), m.openWatches(conn), m.openWatches(m.connect())
		for _, s := range []watchClient{prompt, slow, lost} {
			s.create(`key:"k"`)
			s.expect("0@1 created")
		}
		for i := range writes {
			m.set(strings.Repeat("v", 32<<10), "k")
			prompt.expect(fmt.Sprintf("0@%d PUT k=vvv", 2+i))
		}
		// read takes the events of the watch 0 until it is at the present or ends, and returns its last response.
		read := func(s watchClient, other func(*pb.WatchResponse)) (r *pb.WatchResponse) {
			for next := int64(2); next < 2+writes && !r.GetCanceled(); {
				if r = s.next(); r.WatchId != 0 {
					other(r)
					continue
				}
				for _, e := range r.Events {
					if next++; e.Kv.ModRevision != next-1 {
						t.Fatalf("got revision %d, want %d", e.Kv.ModRevision, next-1)
					}
				}
			}
			return r
		}
		if r := read(slow, nil); r.Canceled {
			t.Errorf("the slow watch was ended: %v", r)
		}

		// A long replay leaves turns to the other watches of its stream. It cannot end before it is read.
		shared := m.openWatches(conn)
		shared.create(`key:"k" start_revision:2`)
		shared.create(`key:"live" start_revision:` + fmt.Sprint(2+writes))
		m.set("v", "live")
		served := false
		if read(shared, func(r *pb.WatchResponse) { served = served || len(r.Events) > 0 }); !served {
			t.Error("the live watch had to wait for the end of the replay")
		}

		m.compact(2 + writes)
		if r := read(lost, nil); r.CompactRevision != 2+writes {
			t.Errorf("a watch behind the compaction got %.80s", showWatchResponse(r))
		}
	})
}

func TestV3WatchOutlivesTheQuorum(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		c := clustertest.Start(t, clustertest.Options{Members: 3})
		m := serveWatchedMember(t, c, httpapi.Config{})
		m.set("1", "k")
		c.Stop(1)
		c.Stop(2)
		s := m.openWatches(m.connect())
		s.create(`key:"k" start_revision:2`)
		s.ask(`progress_request{}`)
		s.expect("0@2 created", "0@2 PUT k=1", "-1@2")
		c.Restart(1)
		poll.Until(t, "reads work again", func() bool {
			_, err := m.Range(m.ctx, &pb.RangeRequest{Key: []byte("k")}, nil)
			return err == nil
		})
		m.set("2", "k")
		s.expect("0@3 PUT k=2")
	})
}

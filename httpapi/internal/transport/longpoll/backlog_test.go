package longpoll_test

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/witan-kv/witan/httpapi/internal/transport/longpoll"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// gatedHistory returns one event at a time, and those after index free only once gate is closed.
type gatedHistory struct {
	watch.Source
	free uint64
	gate chan struct{}
}

func (g gatedHistory) ReadHistory(q store.HistoryQuery) ([]*store.Event, uint64, error) {
	if q.Events > 0 && q.From > g.free {
		<-g.gate
	}
	q.Events = min(q.Events, 1)
	return g.Source.ReadHistory(q)
}

// Streams that read the history, however slowly, do not delay a live watch, and lose nothing.
func TestCatchingUpDelaysNoLiveWatch(t *testing.T) {
	for _, by := range transports {
		t.Run(string(by), func(t *testing.T) {
			s := newFixture(t, longpoll.Config{}, by)
			for range 5 {
				s.set("/old", "v") // indexes 4 to 8
			}
			history := gatedHistory{s.st, 5, make(chan struct{})}
			s.hub = watch.NewHub(history, s.st.Frontier(), 1<<20)
			streams := make([]*client, 4*runtime.GOMAXPROCS(0))
			for i := range streams {
				streams[i] = s.dial(t)
				streams[i].send(get("/old?wait=true&stream=true&from=4"))
				streams[i].expect(chunkedHead)
			}
			live := s.dial(t)
			live.send(get("/new?wait=true"))
			live.expect(chunkedHead)
			s.set("/new", "now")
			live.expect(chunk("9 now\n") + lastChunk)

			close(history.gate)
			s.set("/old", "v")
			for _, c := range streams {
				for _, index := range []int{4, 5, 6, 7, 8, 10} {
					c.expect(chunk(fmt.Sprintln(index, "v")))
				}
			}
		})
	}
}

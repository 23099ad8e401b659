package watch_test

import (
	"context"
	"fmt"
	"log"

	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/watch"
)

// sliceSource is a minimal Source that never clears events. In a server, the Source is a store.
type sliceSource []*store.Event

func (s *sliceSource) ReadHistory(q store.HistoryQuery) (events []*store.Event, next uint64, err error) {
	for _, e := range *s {
		if e.Index < q.From || e.Index > q.To || !q.Scope.Includes(e) {
			continue
		}
		if len(events) == q.Events {
			return events, e.Index, nil
		}
		events = append(events, e)
	}
	return events, q.To + 1, nil
}

// record adds the event of a write to the history and returns it.
func (s *sliceSource) record(index uint64, key, value string) *store.Event {
	e := &store.Event{Action: store.ActionSet, Index: index, Node: &store.Node{Key: store.ParseKey(key), Value: value}}
	*s = append(*s, e)
	return e
}

// A stream that starts in the past gets the stored events first, and then the new ones.
func Example() {
	var history sliceSource
	history.record(1, "/app/color", "red")
	history.record(2, "/other", "ignored")
	hub := watch.NewHub(&history, 2, 1<<20)
	defer hub.Close()

	w, err := hub.Watch(watch.Request{Key: store.ParseKey("/app"), Recursive: true, Stream: true, From: 1})
	if err != nil {
		log.Fatal(err)
	}
	defer w.Close()
	hub.Publish(3, history.record(3, "/app/color", "green"))

	for range 2 {
		e, err := w.Next(context.Background())
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println(e.Index, e.Action, e.Node.Key, e.Node.Value)
	}
	// Output:
	// 1 set /app/color red
	// 3 set /app/color green
}

// A Merge holds an event back until no group can produce an earlier one.
func ExampleMerge() {
	var history sliceSource
	root := watch.NewHub(&history, 0, 1<<20)
	defer root.Close()
	merge := watch.NewMerge(root, []uint64{0, 0})

	merge.Publish(0, 2, history.record(2, "/a", "from group 0"))
	fmt.Println("released up to", root.Last(), "waiting for groups", merge.Lagging(2))

	merge.Publish(1, 3) // group 1 advances without an event
	fmt.Println("released up to", root.Last(), "waiting for groups", merge.Lagging(2))
	// Output:
	// released up to 0 waiting for groups [1]
	// released up to 2 waiting for groups []
}

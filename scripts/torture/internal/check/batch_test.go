package check_test

import (
	"testing"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

func TestBatches(t *testing.T) {
	type values = map[string]string
	a, b := history.Event{Key: "/d/a", Value: "1", Index: 4}, history.Event{Key: "/d/b", Value: "2", Index: 8}
	for name, c := range map[string]struct {
		log            []history.Event
		groups         int
		checks         values
		other          history.Batch // at the same time
		replay, linear int           // violations
	}{
		"whole":            {log: []history.Event{a, b}, groups: 4, checks: values{"/d/a": ""}},
		"nothing":          {groups: 4, checks: values{"/d/a": "x"}},
		"half":             {log: []history.Event{a}, groups: 4, replay: 1},
		"with a gap":       {log: []history.Event{a, b}, groups: 1, replay: 1},
		"check ignored":    {log: []history.Event{a, b}, groups: 4, checks: values{"/d/c": "x"}, replay: 1, linear: 1},
		"wrongly refused":  {groups: 4, other: history.Batch{Refused: true, Checks: values{"/d/c": ""}}, linear: 1},
		"listed half done": {log: []history.Event{a, b}, groups: 4, other: history.Batch{Outcome: history.OK, Checks: values{"/d/a": "1", "/d/b": ""}}, linear: 1},
	} {
		batches := []*history.Batch{&c.other, {
			Checks: c.checks, Outcome: history.Unknown, Return: history.Never,
			Sets: []*history.Op{{Key: a.Key, Value: a.Value}, {Key: b.Key, Value: b.Value}},
		}}
		log := check.NewLog(c.log)
		replay := log.Batches(batches, c.groups)
		linear, _ := log.LinearizableBatches(batches, time.Minute)
		if len(replay) != c.replay || len(linear) != c.linear {
			t.Errorf("%s: found %v and %v", name, replay, linear)
		}
	}
}

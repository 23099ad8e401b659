package sampling

import (
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func TestHeavyClientsShowAmongManySources(t *testing.T) {
	const n = 3000
	counts := table{sums: map[Source]Counts{}}
	for i := range n {
		id := strconv.Itoa(i)
		counts.add(Source{"loader", "a", "put", "/jobs/new/" + id}, Counts{Requests: 3})
		counts.add(Source{"loader", "a", "put", "/jobs/count"}, Counts{Requests: 2})
		counts.add(Source{"agent", id, "watch", "/config/" + id}, Counts{Watches: 1})
		counts.add(Source{id, id, id, id}, Counts{Requests: 1})
	}
	rows := append(rowsOf(counts.sums), counts.merged...)
	want := []Row{
		{Source{"agent", Several, "watch", "/config/"}, Counts{Watches: n}},
		{Source{"loader", "a", "put", "/jobs/new/"}, Counts{Requests: 3 * n}},
		{Source{"loader", "a", "put", "/jobs/count"}, Counts{Requests: 2 * n}},
		{Source{Several, Several, Several, ""}, Counts{Requests: n}},
	}
	if got := Merge(rows, 20, byShare); !slices.Equal(got, want) || len(rows) > 2*maxSources {
		t.Errorf("%d rows became %v", len(rows), got)
	}
	if got := Merge(rows, 1, byShare); len(got) != 1 || Total(got) != Total(want) {
		t.Errorf("one row: %v", got)
	}
}

func TestSamplesOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m Monitor
		for i := range int64(maxSamples) {
			go func() {
				if got := Total(m.Sample(t.Context(), time.Minute).Rows).Requests; got != maxSamples-i {
					t.Errorf("sample %d has %d requests", i, got)
				}
			}()
			time.Sleep(time.Second)
			m.Add(Source{}, Counts{Requests: 1})
		}
		if m.Sample(t.Context(), time.Second).Error == "" {
			t.Error("there is no limit on samples")
		}
		if time.Sleep(time.Minute); m.Active() {
			t.Error("requests are still counted")
		}
	})
}

func TestSmallLimitKeepsTheHeaviestRow(t *testing.T) {
	rows := []Row{
		{Source{"a", "a", "get", "/a"}, Counts{Bytes: 9, Requests: 1, Seconds: 1}},
		{Source{"b", "b", "put", "/b"}, Counts{Requests: 4, Watches: 1, Seconds: 2}},
		{Source{"c", "c", "watch", "/c"}, Counts{Watches: 4, Bytes: 1}},
	}
	for order, heaviest := range map[string]int{"share": 0, "bytes": 0, "requests": 1, "time": 1, "watches": 2} {
		if got := Merge(rows, 2, Orders[order]); len(got) != 2 || !slices.Contains(got, rows[heaviest]) || Total(got) != Total(rows) {
			t.Errorf("by %s: got %v", order, got)
		}
	}
}

func TestEmptyColumnKeepsTheHeaviestRow(t *testing.T) {
	rows := []Row{{Source{User: "a"}, Counts{Requests: 1}}, {Source{User: "b"}, Counts{Requests: 9}}, {Source{User: "c"}, Counts{Requests: 1}}}
	if got := Merge(rows, 2, Orders["watches"]); got[0] != rows[1] {
		t.Errorf("got %v", got)
	}
}

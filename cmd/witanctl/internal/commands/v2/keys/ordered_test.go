package keys

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestOneKeyRunsInOrderBesideOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, began := newOrderedRunner(2, func(string) {}), time.Now()
		tasks := []struct {
			key     string
			seconds time.Duration
		}{{"a", 9}, {"a", 2}, {"a", 1}, {"b", 3}, {"c", 1}}
		ends := make([]string, len(tasks))
		for i, task := range tasks {
			r.add(task.key, func() {
				time.Sleep(task.seconds * time.Second)
				ends[i] = fmt.Sprint(task.key, time.Since(began))
			})
			synctest.Wait()
		}
		r.wait()
		if want := []string{"a9s", "a11s", "a12s", "b3s", "c4s"}; !slices.Equal(ends, want) || len(r.last) > 0 {
			t.Errorf("the tasks ended at %v, want %v; keys left: %v", ends, want, r.last)
		}
	})
}

func TestEachStalledBacklogIsReportedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		var reports []string
		r := newOrderedRunner(2, func(key string) { reports = append(reports, fmt.Sprint(key, time.Since(began))) })
		for _, backlog := range [][]time.Duration{{9, 21}, {60, 1, 1}, {11, 1}} {
			for _, seconds := range backlog {
				r.add("a", func() { time.Sleep(seconds * time.Second) })
			}
			r.wait()
		}
		if want := []string{"a40s", "a1m42s"}; !slices.Equal(reports, want) {
			t.Errorf("the reports are %v, want %v", reports, want)
		}
	})
}

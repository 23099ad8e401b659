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
		r, began := newOrderedRunner(2), time.Now()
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

package etcdsnap

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

// The sorter agrees with a map, whether it needs no run, a few, or runs of several levels.
func TestSorter(t *testing.T) {
	for _, changes := range []int{0, 5, 25, 1500} {
		dir, random := t.TempDir(), rand.New(rand.NewPCG(1, uint64(changes)))
		s, model := newSorter(dir), map[string]string{}
		s.batchBytes, s.fanIn = 10*entryOverhead, 3
		for i := range changes {
			key, value := fmt.Sprint(random.IntN(200)), strings.Repeat(fmt.Sprint(i), random.IntN(3))
			if model[key] = value; value == "" {
				delete(model, key)
			}
			if err := s.set(t.Context(), key, []byte(value)); err != nil {
				t.Fatal(err)
			}
		}
		if files, err := os.ReadDir(dir); len(files) > 0 || err != nil || len(s.runs) > 10 {
			t.Errorf("%d changes: %d runs, and the files %v, %v", changes, len(s.runs), files, err)
		}
		var got, want []string
		for _, key := range slices.Sorted(maps.Keys(model)) {
			want = append(want, key+"="+model[key])
		}
		err := s.each(t.Context(), func(key string, value []byte) error {
			got = append(got, key+"="+string(value))
			return nil
		})
		if s.close(); err != nil || !slices.Equal(got, want) {
			t.Errorf("%d changes: got %v, %v\nwant %v", changes, got, err, want)
		}
	}
}

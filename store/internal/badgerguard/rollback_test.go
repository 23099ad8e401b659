package badgerguard

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4/pb"
)

// The latest compactions are rolled back as far as their input tables exist.
func TestPlanRollback(t *testing.T) {
	flush := func(number uint64) *pb.ManifestChangeSet {
		return &pb.ManifestChangeSet{Changes: []*pb.ManifestChange{{Id: number}}}
	}
	compaction := func(level uint32, from []uint64, to ...uint64) *pb.ManifestChangeSet {
		set := &pb.ManifestChangeSet{}
		for _, number := range to {
			set.Changes = append(set.Changes, &pb.ManifestChange{Id: number, Level: level})
		}
		for _, number := range from {
			set.Changes = append(set.Changes, &pb.ManifestChange{Id: number, Op: pb.ManifestChange_DELETE})
		}
		return set
	}
	type numbers = []uint64
	sets := []*pb.ManifestChangeSet{
		flush(1), flush(2), compaction(6, numbers{1, 2}, 3, 5), flush(6), compaction(6, numbers{6, 3}, 7), flush(8),
	}
	for _, c := range []struct {
		name  string
		files numbers
		want  string // the level of each table afterwards, or nothing
	}{
		{"all is well", numbers{5, 7, 8}, ""},
		{"crash before the count", numbers{1, 2, 3, 5, 6, 7, 8}, "1:0 2:0 6:0 8:0"},
		{"one was lost, and nothing was kept", numbers{4, 5, 7, 8}, ""},
		{"the last compaction", numbers{3, 4, 5, 6, 7, 8}, "3:6 5:6 6:0 8:0"},
		{"both", numbers{1, 2, 3, 4, 5, 6, 7, 8}, "1:0 2:0 6:0 8:0"},
		{"not one before another that cannot be", numbers{1, 2, 4, 5, 7, 8}, ""},
		{"one that is named is not there", numbers{3, 5, 6, 8}, "3:6 5:6 6:0 8:0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			writeManifest(t, dir, sets)
			for _, number := range c.files {
				must(t, os.WriteFile(tablePath(dir, number), []byte("x"), 0o600))
			}
			back, err := planRollback(dir)
			must(t, err)
			if back == nil {
				if c.want != "" {
					t.Error("nothing is rolled back")
				}
				return
			}
			must(t, appendManifest(dir, back.end, back.set))
			m, err := readManifest(dir)
			must(t, err)
			live, _ := m.live()
			var got []string
			for _, number := range slices.Sorted(maps.Keys(live)) {
				got = append(got, fmt.Sprintf("%d:%d", number, live[number].Level))
			}
			if d := strings.Join(got, " "); d != c.want {
				t.Errorf("there are %s, not %s", d, c.want)
			}
		})
	}
}

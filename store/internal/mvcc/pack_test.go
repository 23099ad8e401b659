package mvcc

import (
	"fmt"
	"strings"
	"testing"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// TestPack checks how the versions of one key are divided into entries.
func TestPack(t *testing.T) {
	live := func(index uint64) Version { return Version{Index: index, Value: fmt.Sprint("v", index)} }
	tombstone := func(index uint64) Version { return Version{Index: index, Tombstone: true} }
	for _, c := range []struct {
		versions []Version
		want     string
	}{
		{[]Version{live(5)}, "5"},
		{[]Version{tombstone(5)}, "-5"},
		{[]Version{live(5), live(6), live(10)}, "10(10 6 5)"},
		{[]Version{live(5), live(11), live(12)}, "5 12(12 11)"},
		{[]Version{live(5), tombstone(7)}, "5 -7"},
		{[]Version{live(5), live(6), tombstone(7)}, "6(6 5) -7"},
		{[]Version{tombstone(5), live(6)}, "6(6 -5)"},
		{[]Version{live(4), tombstone(5), live(6), tombstone(9), live(15), tombstone(20), live(25), live(31)}, "6(6 -5 4) -9 15 -20 25 31"},
		{[]Version{live(31), live(32)}, "32(32 31)"}, // after the last window
	} {
		var got []string
		err := pack("n", c.versions, []uint64{10, 20, 30}, func(e badgerguard.Entry) error {
			s := fmt.Sprint(e.Version - firstVersion)
			if e.Delete {
				s = "-" + s
			}
			if e.Meta == metaPack {
				var in []string
				err := decodePack(string(e.Value), e.Version-firstVersion, func(v Version) bool {
					if v.Tombstone {
						in = append(in, fmt.Sprint("-", v.Index))
						return true
					}
					if v.Value != fmt.Sprint("v", v.Index) {
						t.Errorf("version %d is %q", v.Index, v.Value)
					}
					in = append(in, fmt.Sprint(v.Index))
					return true
				})
				if err != nil {
					t.Error(err)
				}
				s += "(" + strings.Join(in, " ") + ")"
			}
			got = append(got, s)
			return nil
		})
		if s := strings.Join(got, " "); err != nil || s != c.want {
			t.Errorf("%v makes %q, %v, not %q", c.versions, s, err, c.want)
		}
	}
}

// FuzzPack checks that decodePack never panics, and that accepted input survives a round trip.
func FuzzPack(f *testing.F) {
	f.Add(string(encodePack([]Version{{Index: 4, Value: "a"}, {Index: 9, Tombstone: true}, {Index: 11, Value: "b"}})), uint64(11))
	f.Add("", uint64(3))
	f.Add("\x00\x02\x05", uint64(3))
	f.Fuzz(func(t *testing.T, s string, newest uint64) {
		decode := func(s string) (versions []Version, err error) {
			err = decodePack(s, newest, func(v Version) bool {
				versions = append([]Version{v}, versions...)
				return true
			})
			return versions, err
		}
		versions, err := decode(s)
		if err != nil {
			return
		}
		if again, err := decode(string(encodePack(versions))); err != nil || fmt.Sprint(again) != fmt.Sprint(versions) {
			t.Fatalf("%v becomes %v, %v", versions, again, err)
		}
	})
}

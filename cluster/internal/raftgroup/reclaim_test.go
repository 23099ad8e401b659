package raftgroup

import (
	"math"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/store"
)

const testLowWater = 64 << 20

// storeOnDisk is both a store with garbage and its disk.
type storeOnDisk struct {
	Store
	free, garbage int64
	keep          int64 // HistoryBytes of the last Reclaim
	reclaims      int
}

func (s *storeOnDisk) Free() (free, lowWater int64) { return s.free, testLowWater }
func (s *storeOnDisk) Room() int64                  { return s.free }
func (*storeOnDisk) CompactionBytes() int64         { return 0 }

func (s *storeOnDisk) Reclaim(o store.ReclaimOptions) (dropped int, err error) {
	s.free, s.garbage, s.keep = s.free+s.garbage, 0, o.HistoryBytes
	s.reclaims++
	return 0, nil
}

func TestDeletesAreReclaimedWithoutFurtherWrites(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		s := &storeOnDisk{free: testLowWater + 1} // the last round has only just ended the rejections
		r := reclaimer{disk: s, log: zerolog.Nop(), groups: []*Group{{Store: s}}, highest: s.free, lastShort: time.Now()}
		run := func(d time.Duration) {
			s.reclaims = 0
			for range d / reclaimInterval {
				time.Sleep(reclaimInterval)
				r.step(t.Context())
			}
		}
		if run(2 * followUpTime); s.reclaims > int(2*followUpTime/leastRest) {
			t.Errorf("%d rounds that freed nothing did not rest", s.reclaims)
		}
		s.garbage = testLowWater
		if run(2 * leastRest); s.garbage > 0 {
			t.Fatal("a delete on a disk that is short of space freed nothing")
		}
		s.garbage = testLowWater
		if run(2 * leastRest); s.garbage > 0 || s.keep != math.MaxInt64 {
			t.Errorf("with enough space, %d bytes of the delete are left, and the history may keep %d", s.garbage, s.keep)
		}
		run(followUpTime)
		if run(followUpTime); s.reclaims > 0 {
			t.Errorf("%d rounds long after space was short", s.reclaims)
		}
	})
}

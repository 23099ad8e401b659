package leadrank

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"
)

const ms = time.Millisecond

// disk returns the time of a sync in a second of the test, or 0 for no sync.
type disk func(second int) time.Duration

func during(from, to int, then, otherwise time.Duration) disk {
	return func(second int) time.Duration {
		if from <= second && second < to {
			return then
		}
		return otherwise
	}
}

func always(d time.Duration) disk { return during(0, 0, 0, d) }

func TestSlowness(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	noisy := func(int) time.Duration { return ms << random.IntN(9) }
	fast, slow := always(ms), always(200*ms)
	for _, tt := range []struct {
		name  string
		disks []disk // the leader's first
		want  int    // the second in which it is found slow
	}{
		{"turns slow", []disk{during(0, 100, ms, 200*ms), fast, fast}, 114},
		{"turns very slow", []disk{during(0, 100, ms, 600*ms), fast, fast}, 103},
		{"all turn very slow", []disk{during(0, 100, ms, 300*ms), during(0, 102, ms, 200*ms), during(0, 102, ms, 200*ms)}, -1},
		{"three bad seconds", []disk{during(50, 53, 600*ms, ms), fast, fast}, -1},
		{"two of five", []disk{slow, slow, fast, fast, fast}, 10},
		{"two of three", []disk{slow, slow, fast}, -1},
		{"all slow", []disk{slow, slow, slow}, -1},
		{"slower but fast", []disk{always(15 * ms), fast, fast}, -1},
		{"a stall", []disk{during(50, 51, time.Minute, ms), fast, fast}, -1},
		{"a burst after idling", []disk{during(50, 58, 200*ms, 0), fast, fast}, -1},
		{"peers without figures", []disk{slow, always(0), always(0)}, -1},
		{"noise", []disk{noisy, noisy, noisy}, -1},
	} {
		synctest.Test(t, func(t *testing.T) {
			tables, got := []*Table{New(0), New(0), New(0), New(0), New(0)}, -1
			for second := 0; second < 900 && got < 0; second++ {
				for i, d := range tt.disks {
					for range 3 {
						if took := d(second); took > 0 {
							tables[i].ObserveSync(took)
						}
					}
					tables[0].Hear(uint64(i), tables[i].Report())
				}
				if faster, _ := tables[0].Faster([]uint64{1, 2, 3, 4}); faster != nil {
					got = second
				}
				time.Sleep(time.Second)
			}
			if got != tt.want {
				t.Errorf("%s: slow in second %d, want %d", tt.name, got, tt.want)
			}
		})
	}
}

func TestDemotionEndsWithTimeAndFastSyncs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		own, peer := New(1), New(0)
		for _, lasts := range []time.Duration{10 * time.Minute, 40 * time.Minute} {
			own.Demote(Demotion{At: time.Now(), Own: 200 * ms})
			for i, step := range []struct {
				wait, sync time.Duration
				slow       bool
			}{{lasts - time.Second, ms, true}, {time.Minute, 0, true}, {0, 200 * ms, true}, {time.Minute, ms, false}} {
				if time.Sleep(step.wait); step.sync > 0 {
					own.ObserveSync(step.sync)
				}
				peer.Hear(1, own.Report()+" later=1")
				if got := peer.Of(1, []uint64{1}); got != (Rank{Slow: step.slow, Priority: 1}) {
					t.Errorf("%v, step %d: %+v", lasts, i, got)
				}
			}
		}
		if peer.Hear(1, ""); peer.Of(1, []uint64{1}) != (Rank{}) {
			t.Error("a member keeps its priority without a report")
		}
	})
}

func TestFailuresBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const minute, day = time.Minute, 24 * time.Hour
		table := New(0)
		for i, step := range []struct {
			after   time.Duration
			failing bool // just before this failure
			wait    time.Duration
		}{
			{0, false, 0},
			{ms, false, 0}, // another group
			{minute, false, 10 * minute},
			{9 * minute, true, 10 * minute},
			{11 * minute, false, 40 * minute},
			{day, false, 160 * minute},
			{day, false, 640 * minute},
			{day, false, day},
			{3 * day, false, 0},
			{minute, false, 10 * minute},
		} {
			time.Sleep(step.after)
			table.Hear(1, New(1).Report()) // it has restarted
			if failing, wait := table.Of(1, nil).Failing, table.Fail(1, time.Second); failing != step.failing || wait != step.wait {
				t.Errorf("step %d: failing is %t, and it waits %v", i, failing, wait)
			}
		}
	})
}

func TestHoldEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		former, chosen := New(1), New(0)
		former.SetHold(Hold{Member: 0xab, Term: 5, Until: time.Now().Add(time.Hour)})
		time.Sleep(59 * time.Minute)
		if chosen.Hear(1, former.Report()); !chosen.Held(0xab, 5) || chosen.Held(0xab, 6) || chosen.Held(3, 5) {
			t.Error("it must hold for its member and term only")
		}
		if time.Sleep(time.Minute); chosen.Held(0xab, 5) {
			t.Error("it outlasts its time")
		}
	})
}

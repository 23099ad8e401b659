package groupclock

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/witan-kv/witan/store/envelope"
)

// entry is an entry of the simulated log. Its times count from the start.
type entry struct {
	sent, appended, committed time.Duration

	advance envelope.Envelope
	ttl     time.Duration // if not 0, the entry sets a deadline after its advance
}

// key has a deadline on the group clock, and should live until end.
type key struct {
	deadline int64
	end      time.Duration
}

// conditions say what happens to a simulated group. A rare event comes once in so many times, or with 0 never.
type conditions struct {
	short               bool          // long advances are not allowed
	writeEvery          time.Duration // on average; 0 = never
	ttl                 time.Duration // the longest
	wait, commit, timer time.Duration // the longest delays: before the log, in the log, and of a beat

	loss, bypass int // among entries
	pause, vote  int // among beats
	// The old leader goes on for a beat, and raft forwards its entries to the new leader.
	deposed bool
}

// group simulates two members over one log.
type group struct {
	conditions
	random  *rand.Rand
	now     time.Duration
	drivers [2]driver
	terms   [2]uint64 // in which each member believes to lead, or 0
	leader  int
	term    uint64

	queue   []entry          // not applied yet, in the order of the log
	ordered [2]time.Duration // when each member's last entry gets into the log
	applied position
	keys    []key

	leastLead           time.Duration // of the clock over the real time, at any write so far
	gain                time.Duration // the most that the clock has gained on the real time since a write
	late                time.Duration // the most that a key has outlived its TTL
	alone, long, writes int           // advances without a write, long advances, and writes
}

var epoch = time.Unix(1e9, 0)

func simulate(seed uint64, c conditions, length time.Duration) *group {
	g := &group{conditions: c, random: rand.New(rand.NewPCG(seed, 0)), terms: [2]uint64{1}, term: 1, leastLead: length}
	for i := range g.drivers {
		g.drivers[i] = driver{mayRest: !c.short, send: g.submitter(i, 0), due: func(clock int64) bool {
			return slices.ContainsFunc(g.keys, func(k key) bool { return k.deadline <= clock })
		}}
	}
	for beat, write := time.Duration(0), c.writeEvery; g.now < length; {
		if c.writeEvery > 0 && write < beat {
			g.runUntil(write)
			g.write()
			write += g.upTo(2 * c.writeEvery)
			continue
		}
		g.runUntil(beat)
		g.beat()
		if beat = beat.Truncate(advanceEvery) + advanceEvery + g.upTo(c.timer); g.onceIn(c.pause) {
			beat += g.upTo(3 * time.Second)
		}
	}
	return g
}

func (g *group) upTo(d time.Duration) time.Duration {
	return time.Duration(g.random.Int64N(int64(d) + 1))
}

func (g *group) onceIn(n int) bool { return n > 0 && g.random.IntN(n) == 0 }

func (g *group) state(member int) state {
	return state{position: g.applied, term: g.terms[member], run: g.terms[member] != 0}
}

func (g *group) beat() {
	for i := range g.drivers {
		g.now += g.upTo(time.Microsecond) // no two measure the same to the nanosecond
		g.drivers[i].step(epoch.Add(g.now), g.state(i))
	}
	if g.terms[1-g.leader] = 0; g.onceIn(g.vote) {
		if !g.deposed {
			g.terms[g.leader] = 0
		}
		g.leader, g.term = 1-g.leader, g.term+1
		g.terms[g.leader] = g.term
	}
}

func (g *group) write() {
	ttl, member := 1+g.upTo(g.ttl), g.leader
	if g.terms[1-member] != 0 {
		member = g.random.IntN(2)
	}
	if g.onceIn(g.bypass) { // it also overtakes the entries that wait for the log
		g.add(entry{appended: g.now, ttl: ttl})
		return
	}
	_ = g.drivers[member].carry(epoch.Add(g.now), g.state(member), g.submitter(member, ttl))
}

func (g *group) submitter(member int, ttl time.Duration) func(envelope.Envelope) error {
	return func(advance envelope.Envelope) error {
		if g.onceIn(g.loss) {
			return errors.New("refused")
		}
		if !g.onceIn(g.loss) {
			g.ordered[member] = max(g.ordered[member], g.now+g.upTo(g.wait))
			g.add(entry{appended: g.ordered[member], advance: advance, ttl: ttl})
		}
		return nil
	}
}

func (g *group) add(e entry) {
	e.sent, e.committed = g.now, e.appended+g.upTo(g.commit)
	g.queue = append(g.queue, e)
	slices.SortStableFunc(g.queue, func(a, b entry) int { return int(a.appended - b.appended) })
}

// runUntil applies the committed entries. A slow entry holds up those behind it.
func (g *group) runUntil(now time.Duration) {
	for ; len(g.queue) > 0 && g.queue[0].committed <= now; g.queue = g.queue[1:] {
		g.now = max(g.now, g.queue[0].committed)
		g.apply(g.queue[0])
	}
	g.now = max(g.now, now)
}

// apply does what the stores do, and keeps the figures.
func (g *group) apply(e entry) {
	step := envelope.StepAt(e.advance, g.applied.clock, g.applied.index)
	clock := g.applied.clock + step
	g.applied = position{index: g.applied.index + 1, clock: clock, moved: step > 0}
	g.gain = max(g.gain, time.Duration(clock)-e.appended-g.leastLead)
	g.keys = slices.DeleteFunc(g.keys, func(k key) bool {
		g.late = max(g.late, g.now-k.end)
		return k.deadline <= clock
	})
	if step > int64(envelope.Tick) {
		g.long++
	}
	if e.ttl == 0 {
		g.alone++
		return
	}
	g.writes++
	g.leastLead = min(g.leastLead, time.Duration(clock)-e.sent)
	g.keys = append(g.keys, key{deadline: clock + int64(e.ttl+envelope.Tick), end: e.sent + e.ttl})
}

// lag returns how far the clock is behind the real time.
func (g *group) lag() time.Duration { return g.now - time.Duration(g.applied.clock) }

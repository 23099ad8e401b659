package raftfilter

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	pb "github.com/lni/dragonboat/v4/raftpb"
)

var seeds = flag.Uint64("seeds", 100, "how many clusters TestRulesAreSafeTogether runs")

// Models of raft exchange messages through their filters, over a network that loses, delays and duplicates.
// Whatever a raft gets is compared with what the other rafts have really said.
func TestRulesAreSafeTogether(t *testing.T) {
	effects := map[effect]bool{}
	for seed := range *seeds {
		w := newWorld(t, seed, effects)
		for range 2000 {
			w.act()
			w.advance()
		}
		w.settle()
	}
	// A new rule must show up here, so that the test is known to reach it.
	for _, e := range []effect{
		{"Send changes", pb.Replicate}, {"Send changes", pb.Heartbeat}, {"Send changes", pb.RateLimit}, {"Send drops", pb.ReplicateResp},
		{"Receive changes", pb.Replicate}, {"Receive changes", pb.Heartbeat}, {"Receive changes", pb.HeartbeatResp}, {"Receive drops", pb.RequestPreVoteResp},
		{"Receive adds", pb.Replicate}, {"Receive adds", pb.HeartbeatResp}, {"Receive adds", pb.TimeoutNow}, {"Receive drops", pb.HeartbeatResp},
		{"Send drops", pb.NoOP}, {"a nominee campaigns", pb.TimeoutNow},
	} {
		if !effects[e] {
			t.Errorf("never seen: %v", e)
		}
		delete(effects, e)
	}
	if len(effects) > 0 {
		t.Errorf("effects of no known rule: %v", effects)
	}
}

// checkInput holds the properties of a message that raft is about to get.
func (w *world) checkInput(r *model, m pb.Message) {
	said := w.said[gistOf(m)]
	switch m.Type {
	case pb.RequestVoteResp, pb.RequestPreVoteResp:
		w.require(said, "a vote is invented", m)
	case pb.ReplicateResp:
		w.require(said, "an acknowledgement is invented", m)
	case pb.HeartbeatResp: // the leader has asked this follower about the read, and the follower has responded
		asked := w.asked[[4]uint64{m.ShardID, m.From, m.Hint, m.HintHigh}]
		w.require(m.Hint == 0 || said && asked, "a read is confirmed", m)
	case pb.TimeoutNow: // raft takes the sender for the leader of a term that is new to it
		w.require(m.Term <= r.term || w.reigns[[2]uint64{m.ShardID, m.Term}].id == m.From, "a leader is invented", m)
	case pb.Heartbeat, pb.Replicate:
		l := w.reigns[[2]uint64{m.ShardID, m.Term}]
		w.require(l.id == m.From, "a leader is invented", m)
		w.require(m.Commit <= max(r.commit, l.commit), "a commit index is beyond the leader's", m)
	}
}

// checkOutput holds the properties of a raft that has made a step, which a false append would break.
func (w *world) checkOutput(r *model) {
	for _, m := range r.out {
		if m.Type == pb.ReplicateResp && !m.Reject {
			w.require(isPrefix(r.log[:m.LogIndex+1], w.reigns[[2]uint64{m.ShardID, m.Term}].log), "an acknowledgement is for other entries", m)
		}
	}
	if r.commit > r.last() || !isPrefix(r.log[:r.commit+1], w.committed[r.shard]) {
		w.t.Fatalf("seed %d: member %d commits entries that no leader has committed", w.seed, r.id)
	}
}

func isPrefix(a, b []uint64) bool { return len(a) <= len(b) && slices.Equal(a, b[:len(a)]) }

// gist is a message in comparable form.
type gist struct {
	Type                                                             pb.MessageType
	Shard, From, To, Term, LogTerm, LogIndex, Commit, Hint, HintHigh uint64
	Reject                                                           bool
	Entries                                                          int
}

func gistOf(m pb.Message) gist {
	return gist{m.Type, m.ShardID, m.From, m.To, m.Term, m.LogTerm, m.LogIndex, m.Commit, m.Hint, m.HintHigh, m.Reject, len(m.Entries)}
}

// effect is something that a filter was seen to do to a type of message.
type effect struct {
	What string
	Type pb.MessageType
}

const (
	shards = 2
	step   = 5 * time.Millisecond
)

// world is a cluster and its network.
type world struct {
	t       *testing.T
	seed    uint64
	rng     *rand.Rand
	now     time.Duration
	members []*member                  // the id is the index plus 1
	due     map[time.Duration][]func() // deliveries, by step
	faults  float64                    // the probability of each fault of the network
	cutOff  uint64                     // a member that no message reaches or leaves

	said      map[gist]bool
	asked     map[[4]uint64]bool       // shard, follower and hints of the leaders' heartbeats
	reigns    map[[2]uint64]reign      // by shard and term
	responses map[[2]uint64]pb.Message // the latest to a heartbeat, by sender and receiver
	committed [shards][]uint64
	effects   map[effect]bool
}

// reign is the latest state of the leader of a term.
type reign struct {
	id, commit uint64
	log        []uint64
}

// member implements Replicas.
type member struct {
	*Filter
	w       *world
	started time.Duration
	rafts   [shards]*model
	written [shards]Position // lags behind rafts
}

func (m *member) Position(shard uint64) (Position, bool) { return m.written[shard], true }

func (*member) Votes(uint64) bool { return true }

func (m *member) Behind(_, last, expected uint64) {
	m.w.t.Fatalf("seed %d: a log that ends at %d is said to have reached %d", m.w.seed, last, expected)
}

func (m *member) Log(shard, index uint64) (last, term uint64, ok bool) {
	r := m.rafts[shard]
	if index <= r.last() {
		term = r.log[index]
	}
	return r.last(), term, true
}

// start begins a process, which has the logs and votes of the last.
func (m *member) start(boots uint64) {
	m.started = m.w.now
	m.Filter = New(Config{
		Boots: boots, Replicas: m, MaxUnapplied: 200,
		Applied:         func(shard uint64) (uint64, bool) { return m.rafts[shard].applied, true },
		PausesSnapshots: func(_, _ uint64) bool { return m.w.fails() },
		RoundTrip:       func(_, _ uint64, _, _ time.Duration) {},
		Rejected: func(message *pb.Message, err error) {
			m.w.require(message.Term < m.rafts[message.ShardID].term, fmt.Sprint("a valid message is rejected: ", err), *message)
		},
	})
	for shard, r := range m.rafts {
		r.role, r.commit = follower, max(r.applied, m.written[shard].Commit)
	}
}

func newWorld(t *testing.T, seed uint64, effects map[effect]bool) *world {
	w := &world{
		t: t, seed: seed, rng: rand.New(rand.NewPCG(seed, 0)), effects: effects, faults: []float64{0.01, 0.05, 0.2}[seed%3],
		due: map[time.Duration][]func(){}, said: map[gist]bool{}, asked: map[[4]uint64]bool{}, reigns: map[[2]uint64]reign{},
		responses: map[[2]uint64]pb.Message{},
	}
	ids := []uint64{1, 2, 3, 4, 5}[:3+seed%2*2]
	for i, id := range ids {
		m := &member{w: w}
		for shard := range m.rafts {
			m.rafts[shard] = &model{id: id, shard: uint64(shard), peers: slices.Concat(ids[:i], ids[i+1:]), term: 1, log: []uint64{0}}
			w.committed[shard] = []uint64{0}
		}
		m.start(1)
		w.members = append(w.members, m)
	}
	return w
}

func (w *world) require(ok bool, violation string, m pb.Message) {
	if !ok {
		w.t.Fatalf("seed %d: %s: %+v", w.seed, violation, gistOf(m))
	}
}

// act makes something happen to a random replica.
func (w *world) act() {
	m := w.members[w.rng.IntN(len(w.members))]
	r := m.rafts[w.rng.IntN(shards)]
	other := r.peers[w.rng.IntN(len(r.peers))]
	switch n := w.rng.IntN(1000); {
	case n < 3:
		m.start(m.cfg.Boots + 1)
	case n < 10:
		w.cutOff = r.id * w.rng.Uint64N(2)
	case n < 15:
		w.handle(Campaign(r.shard, r.id))
	case n < 20: // whether or not there is a leader, and whatever the logs are
		w.nominate(r, w.members[w.rng.IntN(len(w.members))])
	case n < 100:
		r.applied = r.commit
	case n < 150: // also after its term has ended
		if term := r.term - w.rng.Uint64N(2); w.reigns[[2]uint64{r.shard, term}].id == r.id {
			w.transmit(Reminder(r.shard, r.id, other, term))
		} else if w.reigns[[2]uint64{r.shard, term}].id == other {
			w.transmit(Presence(r.shard, r.id, other, term))
		}
	case n < 170 && r.role != leader:
		r.campaign(preCandidate)
	case n < 190 && r.role != leader:
		r.send(other, pb.Message{Type: pb.RateLimit, Hint: 1 << 30})
	case r.role != leader:
	case n < 170:
		r.send(other, pb.Message{Type: pb.TimeoutNow})
	case n < 500:
		r.heartbeat(w.rng.Uint64N(2) * uint64(w.now))
	default:
		r.propose()
	}
	w.flush(r)
}

// nominate makes r nominate a member, which may be its own, in the term that this member has saved.
func (w *world) nominate(r *model, nominee *member) {
	term := nominee.written[r.shard].Term
	switch m := Nomination(r.shard, r.id, nominee.rafts[r.shard].id, term); {
	case term == 0: // it has saved nothing yet
	case m.To == m.From:
		w.after(w.delay(), func() { w.handle(m) })
	default:
		w.transmit(m)
	}
}

// settle ends the faults. No record of a filter may then keep a group from electing a leader, or a follower from catching up.
func (w *world) settle() {
	w.faults, w.cutOff = 0, 0
	for round := range 1000 {
		settled := true
		for shard := range shards {
			led := slices.ContainsFunc(w.members, func(m *member) bool { return m.rafts[shard].role == leader })
			for _, m := range w.members {
				r := m.rafts[shard]
				if r.applied = r.commit; r.role == leader {
					r.heartbeat(0)
				} else if !led && round%10 == 0 { // all at once
					r.campaign(preCandidate)
				}
				w.flush(r)
				settled = settled && led && r.commit == r.last() && slices.Equal(r.log, w.committed[shard])
			}
		}
		if settled {
			return
		}
		for range 10 {
			w.advance()
		}
	}
	for _, m := range w.members {
		for _, r := range m.rafts {
			w.t.Logf("%+v", *r)
		}
	}
	w.t.Fatalf("seed %d: the replicas do not converge", w.seed)
}

func (w *world) after(delay time.Duration, f func()) {
	at := w.now + delay.Truncate(step) + step
	w.due[at] = append(w.due[at], f)
}

func (w *world) advance() {
	w.now += step
	for _, f := range w.due[w.now] {
		f()
	}
	delete(w.due, w.now)
}

// handle gives a message to its raft.
func (w *world) handle(m pb.Message) {
	r := w.members[m.To-1].rafts[m.ShardID]
	w.checkInput(r, m)
	before := r.term
	r.handle(m)
	if nominated := m.Type == pb.TimeoutNow && m.Term != 0 && w.reigns[[2]uint64{m.ShardID, m.Term}].id != m.From; nominated && r.term > before {
		w.require(m.Term == before, "a nomination holds beyond its term", m)
		w.effects[effect{"a nominee campaigns", m.Type}] = true
	}
	w.flush(r)
}

// flush records what a raft has done, and sends its messages.
func (w *world) flush(r *model) {
	if r.role == leader {
		if other := w.reigns[[2]uint64{r.shard, r.term}].id; other != 0 && other != r.id {
			w.t.Fatalf("seed %d: members %d and %d both lead term %d", w.seed, other, r.id, r.term)
		}
		w.reigns[[2]uint64{r.shard, r.term}] = reign{r.id, r.commit, slices.Clone(r.log)}
		if known := uint64(len(w.committed[r.shard])); r.commit >= known {
			w.committed[r.shard] = append(w.committed[r.shard], r.log[known:r.commit+1]...)
		}
	}
	w.checkOutput(r)
	if w.rng.IntN(2) == 0 {
		w.members[r.id-1].written[r.shard] = Position{Term: r.term, Commit: r.commit, Last: r.last(), Grown: r.last() > 0}
	}
	for _, m := range r.out {
		if w.said[gistOf(m)] = true; m.Type == pb.Heartbeat {
			w.asked[[4]uint64{m.ShardID, m.To, m.Hint, m.HintHigh}] = true
		}
		if !w.fails() { // in Dragonboat's send queue
			w.transmit(m)
		}
	}
	r.out = r.out[:0]
}

func (w *world) fails() bool { return w.rng.Float64() < w.faults }

func (w *world) delay() time.Duration {
	if w.fails() {
		return time.Duration(w.rng.IntN(200)) * step
	}
	return 0
}

// transmit passes a message through its sender's filter and the network.
func (w *world) transmit(m pb.Message) {
	from := w.members[m.From-1]
	sent := from.Send([]pb.Message{m}, true, w.now-from.started)
	w.observe("Send", m, sent)
	if len(sent) == 0 {
		return
	}
	w.require(m.To != m.From, "a member dials itself", m)
	if saved := from.written[m.ShardID]; m.Type == pb.Replicate {
		w.require(sent[0].Commit <= saved.Last && (m.Term <= saved.Term || len(sent[0].Entries) == 0), "an append is ahead of its sender's disk", m)
	}
	for again := !w.fails() && m.From != w.cutOff && m.To != w.cutOff; again; again = w.fails() {
		w.after(w.delay(), func() { w.receive(sent[0]) })
	}
}

// receive passes a message through its receiver's filter and Dragonboat's queue, so the replica may
// change between the filter and raft.
func (w *world) receive(m pb.Message) {
	to := w.members[m.To-1]
	batch := []pb.Message{m}
	if m.Type == pb.HeartbeatResp { // it may share a batch with a copy of the one before
		way := [2]uint64{m.From, m.To}
		if previous, ok := w.responses[way]; ok && w.fails() {
			batch = []pb.Message{previous, m}
		}
		w.responses[way] = m
	}
	kept, later := to.Receive(batch, anyProposal, w.now-to.started)
	for _, m := range kept {
		w.after(w.delay(), func() { w.handle(m) })
	}
	for _, d := range later {
		w.after(d.Delay, func() { w.handle(d.Message) })
		kept = append(kept, d.Message)
	}
	w.observe("Receive", m, kept)
}

// observe records the effects of a filter on one message.
func (w *world) observe(method string, in pb.Message, out []pb.Message) {
	at := slices.IndexFunc(out, func(m pb.Message) bool { return m.Type == in.Type })
	if at < 0 {
		w.effects[effect{method + " drops", in.Type}] = true
		return
	}
	if gistOf(out[at]) != gistOf(in) {
		w.effects[effect{method + " changes", in.Type}] = true
	}
	for _, m := range slices.Concat(out[:at], out[at+1:]) {
		w.effects[effect{method + " adds", m.Type}] = true
	}
}

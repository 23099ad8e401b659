package links

import "time"

// Pair is a direction: the bytes From sends to To, whichever of them made the connection.
type Pair struct{ From, To string }

// Rule describes the faults of one direction. The zero Rule forwards everything.
type Rule struct {
	// Drop discards bytes, and does not forward a close. A connection that has lost any is reset when the rule ends.
	Drop bool
	// Hold keeps bytes back until the rule ends, like packet loss with TCP retransmission.
	Hold bool
	// Reset ends connections with RST and rejects new ones.
	Reset bool
	// HalfOpen does not forward the close of a connection, so the receiver keeps it open.
	HalfOpen bool
	// Delay is the added latency, plus or minus Jitter. Bytes stay in order.
	Delay, Jitter time.Duration
	// Rate limits all connections together, in bytes per second. 0 is unlimited.
	Rate int
}

// Layer holds the rules of one fault.
type Layer map[Pair]Rule

// cut reports whether no bytes pass.
func (r Rule) cut() bool { return r.Drop || r.Hold || r.Reset }

// delays reports whether bytes are delayed.
func (r Rule) delays() bool { return r.Delay > 0 || r.Rate > 0 }

// and combines two rules.
func (r Rule) and(o Rule) Rule {
	r.Drop = r.Drop || o.Drop
	r.Hold = r.Hold || o.Hold
	r.Reset = r.Reset || o.Reset
	r.HalfOpen = r.HalfOpen || o.HalfOpen
	r.Delay += o.Delay
	r.Jitter += o.Jitter
	if r.Rate == 0 || (o.Rate > 0 && o.Rate < r.Rate) {
		r.Rate = o.Rate
	}
	return r
}

// state is an immutable snapshot of all rules.
type state struct {
	rules   map[Pair]Rule
	in, out map[string]Rule   // for connections from an unknown sender, by member
	names   map[string]string // of members, by the id they send
	changed chan struct{}     // closed when this state is replaced
}

// newState adds up the layers.
func newState(layers map[*Layer]struct{}, names map[string]string, members []string) *state {
	s := &state{
		rules: map[Pair]Rule{}, in: map[string]Rule{}, out: map[string]Rule{}, names: names, changed: make(chan struct{}),
	}
	for l := range layers {
		for p, r := range *l {
			s.rules[p] = s.rules[p].and(r)
		}
	}
	for _, m := range members {
		s.in[m] = s.unknownSenderRule(members, func(other string) Pair { return Pair{other, m} })
		s.out[m] = s.unknownSenderRule(members, func(other string) Pair { return Pair{m, other} })
	}
	return s
}

// unknownSenderRule returns the rule for connections from an unknown sender. They are cut only if the member
// is cut off from all others.
func (s *state) unknownSenderRule(members []string, pair func(other string) Pair) Rule {
	var all Rule
	for _, other := range members {
		p := pair(other)
		if p.From == p.To {
			continue
		}
		r := s.rules[p]
		if !r.cut() {
			return Rule{}
		}
		all = all.and(Rule{Drop: r.Drop, Hold: r.Hold, Reset: r.Reset})
	}
	return all
}

// rule returns the direction and the rule for a connection from the sender id to member.
func (s *state) rule(id, member string, up bool) (Pair, Rule) {
	other := s.names[id]
	p := Pair{other, member}
	if !up {
		p = Pair{member, other}
	}
	switch {
	case other != "":
		return p, s.rules[p]
	case up:
		return p, s.in[member]
	}
	return p, s.out[member]
}

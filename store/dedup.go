package store

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/witan-kv/witan/store/internal/wire"
)

// dedup holds one session per proposing member (Command.Origin), so that a proposal that is in the
// log twice is applied once (Raft dissertation, section 6.3). Refusals are recorded too: the client
// may have seen the refusal, so a second copy must not succeed.
type dedup map[uint64]*session

// session records the applied proposals of one boot of a member. The first command of a later boot
// replaces the session. Commands of earlier boots are ignored from then on: no client waits for
// them, and it is no longer known whether they are duplicates.
type session struct {
	boot    uint64
	settled uint64            // highest Settled seen; proposals up to it are ignored
	done    map[uint64]uint64 // Seq → index of the event, 0 if there was none
}

// find advances the command's session, and reports whether the command must be skipped. index is
// that of the original's first event. It is 0 if there was none, or if the command is settled or
// from an earlier boot.
func (d dedup) find(c *Command) (index uint64, done bool) {
	s := d[c.Origin]
	if s == nil || s.boot < c.Boot {
		s = &session{boot: c.Boot, done: map[uint64]uint64{}}
		d[c.Origin] = s
	}
	if c.Boot < s.boot || c.Seq <= s.settled {
		return 0, true
	}
	s.settle(c.Settled)
	index, done = s.done[c.Seq]
	return index, done
}

// record stores the index of a command's first event, or 0. It must follow find.
func (d dedup) record(c *Command, index uint64) { d[c.Origin].done[c.Seq] = index }

// settle forgets the proposals up to settled.
func (s *session) settle(settled uint64) {
	if settled <= s.settled {
		return
	}
	if settled-s.settled > uint64(len(s.done)) {
		maps.DeleteFunc(s.done, func(seq, _ uint64) bool { return seq <= settled })
	} else {
		for seq := s.settled + 1; seq <= settled; seq++ {
			delete(s.done, seq)
		}
	}
	s.settled = settled
}

func (d dedup) appendTo(b []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(d)))
	for _, origin := range slices.Sorted(maps.Keys(d)) {
		s := d[origin]
		b = binary.AppendUvarint(b, origin)
		b = binary.AppendUvarint(b, s.boot)
		b = binary.AppendUvarint(b, s.settled)
		b = binary.AppendUvarint(b, uint64(len(s.done)))
		for _, seq := range slices.Sorted(maps.Keys(s.done)) {
			b = binary.AppendUvarint(b, seq)
			b = binary.AppendUvarint(b, s.done[seq])
		}
	}
	return b
}

func readDedup(in *wire.Reader) dedup {
	d := dedup{}
	for n := in.Uvarint(); n > 0 && in.Err() == nil; n-- {
		origin := in.Uvarint()
		s := &session{boot: in.Uvarint(), settled: in.Uvarint(), done: map[uint64]uint64{}}
		for m := in.Uvarint(); m > 0 && in.Err() == nil; m-- {
			seq := in.Uvarint()
			s.done[seq] = in.Uvarint()
		}
		d[origin] = s
	}
	return d
}

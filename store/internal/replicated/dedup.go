package replicated

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/witan-kv/witan/store/envelope"
	"github.com/witan-kv/witan/store/internal/wire"
)

// Sessions holds one session per proposing member (envelope.ID.Origin), so that a proposal that is in the
// log twice is applied once (Raft dissertation, section 6.3). Rejections are recorded too: the client
// may have seen the rejection, so a second copy must not succeed.
type Sessions map[uint64]*session

// session records the applied proposals of one boot of a member. The first command of a later boot
// replaces the session. Commands of earlier boots are ignored from then on: no client waits for
// them, and it is no longer known whether they are duplicates.
type session struct {
	boot    uint64
	settled uint64            // highest Settled seen; proposals up to it are ignored
	done    map[uint64]uint64 // Seq → index of the event, 0 if there was none
}

// Find advances the command's session, and reports whether the command must be skipped. index is
// that of the original's first event. It is 0 if there was none, or if the command is settled or
// from an earlier boot. Commands without an Origin are not for Find or Record.
func (d Sessions) Find(id envelope.ID) (index uint64, done bool) {
	s := d[id.Origin]
	if s == nil || s.boot < id.Boot {
		s = &session{boot: id.Boot, done: map[uint64]uint64{}}
		d[id.Origin] = s
	}
	if id.Boot < s.boot || id.Seq <= s.settled {
		return 0, true
	}
	s.settle(id.Settled)
	index, done = s.done[id.Seq]
	return index, done
}

// Record stores the index of a command's first event, or 0. It must follow Find.
func (d Sessions) Record(id envelope.ID, index uint64) { d[id.Origin].done[id.Seq] = index }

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

// AppendTo appends the sessions to a checkpoint record.
func (d Sessions) AppendTo(b []byte) []byte {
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

// ReadSessions is the inverse of AppendTo.
func ReadSessions(in *wire.Reader) Sessions {
	d := Sessions{}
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

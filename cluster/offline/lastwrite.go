package offline

import (
	"slices"
	"time"

	"github.com/witan-kv/witan/store/timeindex"
)

// lastWrite returns the time of the newest write in the histories of the open stores, or the zero time. A history
// that cannot be read is left out, since it must not prevent a recovery.
func (m *member) lastWrite() (last time.Time) {
	note := func(h timeindex.History, err error) {
		if err != nil {
			return
		}
		defer h.Release()
		if at := lastWriteIn(h); at.After(last) {
			last = at
		}
	}
	for _, st := range m.stores {
		note(st.Times())
	}
	if _, st := m.v3(); st != nil {
		note(st.Times())
	}
	return last
}

// lastWriteIn reads a history backwards. The steps double, because a group's indexes have gaps.
func lastWriteIn(h timeindex.History) time.Time {
	for to, step := h.Last, uint64(16); to >= h.First; step *= 2 {
		from := to - min(step, to-h.First)
		stamps, err := h.Read(from, to, int(to-from+1))
		if err != nil {
			break
		}
		for _, s := range slices.Backward(stamps) {
			if s.Time != 0 && !s.Expiry {
				return time.UnixMilli(s.Time)
			}
		}
		to = from - 1
	}
	return time.Time{}
}

package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"
)

// maxQuotaInUse is the part of the quota at which warnings begin.
const maxQuotaInUse = 0.8

// flatKind is the name of the group that has the keys of v3.
const flatKind = "flat"

// flatSpace is a member's view of the keys of v3. It comes from /metrics, and so needs no user.
type flatSpace struct {
	Revision     uint64   `json:"revision"`
	Compacted    uint64   `json:"compactedRevision"`
	Keys         uint64   `json:"keys"`
	Leases       uint64   `json:"leases"`
	LiveBytes    uint64   `json:"liveBytes"`
	HistoryBytes uint64   `json:"historyBytes"`
	QuotaBytes   uint64   `json:"quotaBytes"`
	Alarms       []string `json:"alarms"`
	Hash         string   `json:"hash,omitempty"` // "same" or "differs"; "" if no other member is at the same log entry
}

// flat returns nil for a member without the v3 API.
func (m *member) flat() *flatSpace {
	if _, has := m.metrics["witan_v3_revision"]; !has {
		return nil
	}
	gauge := func(name string) uint64 { return uint64(m.metrics["witan_v3_"+name]) }
	s := &flatSpace{
		Revision: gauge("revision"), Compacted: gauge("compacted_revision"), Keys: gauge("keys"), Leases: gauge("leases"),
		LiveBytes: gauge("live_bytes"), HistoryBytes: gauge("history_bytes"), QuotaBytes: gauge("quota_bytes"), Alarms: []string{},
	}
	if gauge("no_space") > 0 {
		s.Alarms = append(s.Alarms, "NOSPACE")
	}
	if gauge("corrupt") > 0 {
		s.Alarms = append(s.Alarms, "CORRUPT")
	}
	return s
}

// addFlatSpaces fills in member.V3, and reports whether any member has the v3 API.
func addFlatSpaces(members []*member) (served bool) {
	for _, m := range members {
		if m.V3 = m.flat(); m.V3 != nil {
			m.V3.Hash, served = m.flatAgreement(members), true
		}
	}
	return served
}

// flatAgreement compares the member's hash with those of the others at the same log entry.
func (m *member) flatAgreement(members []*member) (agreement string) {
	i := slices.IndexFunc(m.Added, func(r replica) bool { return r.Kind == flatKind })
	if i < 0 {
		return ""
	}
	for _, other := range members {
		switch {
		case slices.ContainsFunc(other.Added, m.Added[i].differs):
			return "differs"
		case other != m && slices.ContainsFunc(other.Added, m.Added[i].levelWith):
			agreement = "same"
		}
	}
	return agreement
}

var flatColumns = []string{"REVISION", "COMPACTED", "KEYS", "LEASES", "SIZE", "HISTORY", "QUOTA", "ALARMS", "HASH"}

// figures returns the cells of flatColumns.
func (s *flatSpace) figures(size func(uint64) any) []any {
	if s == nil {
		return slices.Repeat([]any{"-"}, len(flatColumns))
	}
	return []any{
		s.Revision, s.Compacted, s.Keys, s.Leases, size(s.LiveBytes), size(s.HistoryBytes), size(s.QuotaBytes),
		cmp.Or(strings.Join(s.Alarms, ","), "-"), cmp.Or(s.Hash, "-"),
	}
}

// checkFlat reports the alarms of v3, and what leads to NOSPACE.
func (f *findings) checkFlat(m *member) {
	if m.metrics["witan_v3_no_space"] > m.metrics["witan_read_only"] {
		f.add(problem, m.label()+" refuses v3 puts with the alarm NOSPACE",
			"Delete keys or raise --quota-backend-bytes. If a client has activated the alarm: witanctl alarm disarm")
	}
	if m.metrics["witan_v3_corrupt"] > 0 {
		f.add(problem, m.label()+" refuses v3 writes with the alarm CORRUPT", "A client has activated it. If the members hold the same data: witanctl alarm disarm")
	}
	s := m.flat()
	if s == nil || s.QuotaBytes == 0 || slices.Contains(s.Alarms, "NOSPACE") {
		return
	}
	switch limit, quota := uint64(maxQuotaInUse*float64(s.QuotaBytes)), humanize.IBytes(s.QuotaBytes); {
	case s.LiveBytes > limit:
		f.add(warning, fmt.Sprintf("the v3 keys of %s take %s of a quota of %s", m.label(), humanize.IBytes(s.LiveBytes), quota),
			"Delete keys, or raise --quota-backend-bytes or the size of the disk.")
	case s.LiveBytes+s.HistoryBytes > limit && s.Compacted == 0:
		f.add(warning, fmt.Sprintf("the v3 history of %s was never compacted, and takes %s of a quota of %s", m.label(), humanize.IBytes(s.HistoryBytes), quota),
			fmt.Sprintf("With --auto-compaction-retention=0 it counts against the quota: witanctl compaction %d", s.Revision))
	}
}

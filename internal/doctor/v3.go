package doctor

import (
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"
)

// maxQuotaInUse is the part of the quota at which warnings begin.
const maxQuotaInUse = 0.8

// v3Kind is the name of the group that has the keys of v3.
const v3Kind = "flat"

// V3Space is a member's view of the keys of v3. It comes from /metrics, and so needs no user.
type V3Space struct {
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

// v3 returns nil for a member without the v3 API.
func (m *Member) v3() *V3Space {
	if _, has := m.metrics["witan_v3_revision"]; !has {
		return nil
	}
	gauge := func(name string) uint64 { return uint64(m.metrics[name]) }
	s := &V3Space{
		Revision: gauge("witan_v3_revision"), Compacted: gauge("witan_v3_compacted_revision"),
		Keys: gauge("witan_v3_keys"), Leases: gauge("witan_v3_leases"),
		LiveBytes: gauge("witan_v3_live_bytes"), HistoryBytes: gauge("witan_v3_history_bytes"),
		QuotaBytes: gauge("witan_v3_quota_bytes"), Alarms: []string{},
	}
	if gauge("witan_v3_no_space") > 0 {
		s.Alarms = append(s.Alarms, "NOSPACE")
	}
	if gauge("witan_v3_corrupt") > 0 {
		s.Alarms = append(s.Alarms, "CORRUPT")
	}
	return s
}

// AddV3Status fills in member.V3, and reports whether any member has the v3 API.
func AddV3Status(members []*Member) (served bool) {
	for _, m := range members {
		if m.V3 = m.v3(); m.V3 != nil {
			m.V3.Hash, served = m.v3Agreement(members), true
		}
	}
	return served
}

// v3Agreement compares the member's hash with those of the others at the same log entry.
func (m *Member) v3Agreement(members []*Member) (agreement string) {
	i := slices.IndexFunc(m.Added, func(r Replica) bool { return r.Kind == v3Kind })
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

// checkV3 reports the alarms of v3, and what leads to NOSPACE.
func (f *Findings) checkV3(m *Member) {
	if m.metrics["witan_v3_no_space"] > m.metrics["witan_read_only"] {
		f.add(Problem, m.label()+" refuses v3 puts with the alarm NOSPACE",
			"Delete keys (witanctl du shows the largest) or raise --quota-backend-bytes. "+
				"With --auto-compaction-retention=0, also discard the history with witanctl compaction. "+
				"If a client has activated the alarm, clear it: witanctl alarm disarm")
	}
	if m.metrics["witan_v3_corrupt"] > 0 {
		f.add(Problem, m.label()+" refuses v3 writes with the alarm CORRUPT", "A client has activated the alarm. If the members hold the same data, clear it: witanctl alarm disarm")
	}
	s := m.v3()
	if s == nil || s.QuotaBytes == 0 || slices.Contains(s.Alarms, "NOSPACE") {
		return
	}
	switch limit, quota := uint64(maxQuotaInUse*float64(s.QuotaBytes)), humanize.IBytes(s.QuotaBytes); {
	case s.LiveBytes > limit:
		f.add(Warning, fmt.Sprintf("the v3 keys of %s take %s of a quota of %s", m.label(), humanize.IBytes(s.LiveBytes), quota),
			"Delete keys, raise --quota-backend-bytes, or enlarge the disk."+seeSizes)
	case s.LiveBytes+s.HistoryBytes > limit && s.Compacted == 0:
		f.add(Warning, fmt.Sprintf("the v3 history of %s was never compacted, and takes %s of a quota of %s", m.label(), humanize.IBytes(s.HistoryBytes), quota),
			fmt.Sprintf("With --auto-compaction-retention=0, the history counts against the quota. To discard it: witanctl compaction %d", s.Revision))
	}
}

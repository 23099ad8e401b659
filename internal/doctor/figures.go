package doctor

import "time"

// MemberReport is a member in a Report.
type MemberReport struct {
	Identity
	State   string   `json:"state"`
	Reason  string   `json:"reason,omitempty"`
	Figures *Figures `json:"figures,omitempty"` // nil if it has not responded
}

// Figures is what a member says about itself.
type Figures struct {
	Version       string        `json:"version"`
	StartTime     time.Time     `json:"startTime"` // Traffic counts from here
	Index         uint64        `json:"index"`
	Lag           uint64        `json:"lag"`
	SizeBytes     uint64        `json:"sizeBytes"`
	MemoryBytes   uint64        `json:"memoryBytes"`
	DiskBytes     uint64        `json:"diskBytes"`
	DiskFreeBytes uint64        `json:"diskFreeBytes"`
	V3            *V3Space      `json:"v3,omitempty"`
	Certificates  []Certificate `json:"certificates"`
	Backup        *Backup       `json:"backup,omitempty"` // nil without scheduled backups
	Archive       *Archive      `json:"archive,omitempty"`
	Traffic       Traffic       `json:"traffic"`
}

// Certificate is a certificate, CA or revocation list that a member uses.
type Certificate struct {
	Side    string    `json:"side"`
	Kind    string    `json:"kind"`
	Subject string    `json:"subject"`
	Expires time.Time `json:"expires"`
	Soon    bool      `json:"soon"` // the log warns of it

	Renews bool `json:"renews,omitempty"` // the member signs the next certificate itself
}

// Backup is the state of a member's scheduled backups.
type Backup struct {
	Last            time.Time `json:"last,omitzero"`
	IntervalSeconds float64   `json:"intervalSeconds"`
	Failures        uint64    `json:"failures"`
}

func (m *Member) report() MemberReport {
	r := MemberReport{Identity: m.Identity, State: m.State, Reason: m.Reason}
	if !m.Responded() {
		return r
	}
	r.Figures = &Figures{
		Version: m.Version, StartTime: m.started, Index: m.Index, Lag: m.Lag, SizeBytes: m.SizeBytes, MemoryBytes: m.MemoryBytes,
		DiskBytes: uint64(m.metrics["witan_disk_size_bytes"]), DiskFreeBytes: uint64(m.metrics["witan_disk_free_bytes"]),
		V3: m.v3(), Certificates: certificatesOf(m.metricsText), Backup: m.backup(), Archive: m.Archive, Traffic: trafficOf(m.metricsText),
	}
	return r
}

func (m *Member) backup() *Backup {
	b := &Backup{IntervalSeconds: m.metrics["witan_backup_interval_seconds"], Failures: uint64(m.metrics["witan_backup_failures_total"])}
	if b.IntervalSeconds == 0 {
		return nil
	}
	if last := m.metrics["witan_backup_last_success_timestamp_seconds"]; last > 0 {
		b.Last = time.Unix(int64(last), 0).UTC()
	}
	return b
}

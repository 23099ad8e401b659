package doctor

import (
	"fmt"
	"math"
	"time"
)

// maxArchiveAge is the age from which an archive is late, here and in the alert WitanArchiveBehind. It leaves room
// for an upload that succeeds at its second try.
const maxArchiveAge = 30 * time.Second

const (
	// Gaps of more than maxGapSeconds in an hour get a warning, as in the alert WitanArchiveGaps. Those up to
	// minGapSeconds are within the precision of a moment.
	minGapSeconds = 5
	maxGapSeconds = 30
	// lossMemory is how long lost files are reported.
	lossMemory = 24 * time.Hour
)

// Archive is the state of a member's continuous backup. It comes from /metrics, which anyone may read, so it has
// neither the archive's location nor the text of an error.
type Archive struct {
	AgeSeconds float64 `json:"ageSeconds"`
	Late       bool    `json:"late"`
	Failures   uint64  `json:"failures"`

	failing bool // the last upload has failed
}

// archiveOf returns nil for a member without --backup-continuous.
func archiveOf(metrics map[string]float64) *Archive {
	age, archives := metrics["witan_archive_age_seconds"]
	if !archives {
		return nil
	}
	return &Archive{
		AgeSeconds: math.Round(age*10) / 10,
		Late:       age > maxArchiveAge.Seconds(),
		Failures:   uint64(metrics["witan_archive_failures_total"]),
		failing:    metrics["witan_archive_failing"] > 0,
	}
}

// ArchiveSummary gives the age of the member's archive in words. The member must have an Archive.
func (m *Member) ArchiveSummary() string {
	return fmt.Sprintf("%s has an archive that is %v old", m.label(), time.Duration(m.Archive.AgeSeconds)*time.Second)
}

// checkArchive reports what a member's archive lacks, and a failing retention of the archive or of backups.
func (f *Findings) checkArchive(m *Member) {
	f.checkArchiveAge(m)
	if gaps := m.metrics["witan_archive_recent_gap_seconds"]; gaps > minGapSeconds {
		level := Note
		if gaps > maxGapSeconds {
			level = Warning
		}
		f.add(level, fmt.Sprintf("%s has left gaps of %v in its archive in the last hour", m.label(), time.Duration(gaps)*time.Second),
			"To restore to a time within a gap, you need another member's backup archive. This member's log gives the time and cause of each gap. Check its CPU, disk and network, and those of the leader.")
	}
	if age, known := m.metrics["witan_archive_last_loss_age_seconds"]; known && age < lossMemory.Seconds() {
		f.add(Warning, fmt.Sprintf("%s found %v ago that files of its archive have disappeared", m.label(), time.Duration(age)*time.Second),
			"Check whether a bucket lifecycle rule or a clean-up job deletes them. To see what can still be restored, run witan verify on the member's --backup-dir or --backup-to.")
	}
	const allowRemoval = "The member's log shows the error. Give the member permission to list and delete files in --backup-dir or --backup-to. It retries within 15 minutes."
	if m.metrics["witan_archive_retention_failing"] > 0 {
		f.add(Warning, m.label()+" cannot remove old files of its archive", allowRemoval)
	}
	if m.metrics["witan_backup_retention_failing"] > 0 {
		f.add(Warning, m.label()+" cannot remove old backups", allowRemoval)
	}
}

// checkArchiveAge reports a late archive with its cause.
func (f *Findings) checkArchiveAge(m *Member) {
	switch a := m.Archive; {
	case a == nil || !a.Late:
	case a.failing:
		f.add(Warning, m.ArchiveSummary()+": its uploads fail",
			"The member's log shows the error. Check the space, permissions and credentials of --backup-dir or --backup-to. Until that is fixed, make backups manually: witanctl backup")
	case m.leaderless:
		f.add(Warning, m.ArchiveSummary()+": it has no quorum", "Continuous backup resumes automatically when the member can reach a quorum again.")
	default:
		f.add(Warning, m.ArchiveSummary()+": an upload has not finished",
			"Uploading a large base snapshot takes time. If the delay persists, check the disk that holds --backup-dir, or the connection to the bucket. Until that is fixed, make backups manually: witanctl backup")
	}
}

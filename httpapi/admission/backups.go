package admission

import (
	"time"

	"github.com/witan-kv/witan/internal/apierror"
)

// maxBackups limits the backups and snapshots that are served at once. Each uses a core and several
// megabytes of memory, and keeps disk space from being reclaimed.
const maxBackups = 2

// OpenBackup counts a backup or snapshot. Unless it rejects, CloseBackup must follow.
func (l *Limiter) OpenBackup() *apierror.Error {
	if l.backups.Add(1) > maxBackups {
		l.CloseBackup()
		return apierror.Newf(apierror.Unavailable,
			"%d backups of this member are being made already; try another member, or again later", maxBackups).Retry(time.Minute)
	}
	return nil
}

// CloseBackup ends what OpenBackup has begun.
func (l *Limiter) CloseBackup() { l.backups.Add(-1) }

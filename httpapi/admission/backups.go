package admission

import (
	"time"

	"github.com/witan-kv/witan/internal/apierror"
)

// maxBackups limits the backups and snapshots that are served at once. Each uses a core and several
// megabytes of memory, and keeps disk space from being reclaimed.
const maxBackups = 2

// openBackup counts a backup or snapshot. Unless it rejects, closeBackup must follow.
func (l *Limiter) openBackup() *apierror.Error {
	if l.backups.Add(1) > maxBackups {
		l.closeBackup()
		return apierror.Newf(apierror.Unavailable,
			"%d backups of this member are being made already; try another member, or again later", maxBackups).Retry(time.Minute)
	}
	return nil
}

// closeBackup ends what openBackup has begun.
func (l *Limiter) closeBackup() { l.backups.Add(-1) }

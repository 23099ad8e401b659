package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/witan-kv/witan/internal/util/durable"
)

// restoreRefusedFile records that a member that was restored alone has found another cluster alive. Without it, a supervisor
// would restart the member until one attempt happened to hear nothing.
//
// It has the format of rejectedFile. It is a separate file because the operator may delete it, which is never
// safe for a rejection. Earlier releases ignore it.
const restoreRefusedFile = "restore-refused"

// RestoreRefusedPath returns the path of the file that RefuseRestore writes.
func (d *Claimed) RestoreRefusedPath() string { return filepath.Join(d.Path, restoreRefusedFile) }

// RefuseRestore makes CheckRestoreNotRefused fail at later starts. It returns reason, with any error from storing it.
func (d *Claimed) RefuseRestore(reason error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.recordLocked(restoreRefusedFile, reason)
}

// CheckRestoreNotRefused returns an error if an earlier start has called RefuseRestore. A recovery must check this
// first, because the record does not apply to the new lineage.
func (id *Identity) CheckRestoreNotRefused(dir string) error {
	if len(id.Members) > 1 {
		return nil // release 0.8.0 also writes the record for one of several members, which cannot serve alone
	}
	path := filepath.Join(dir, restoreRefusedFile)
	record, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cluster: %w", err)
	}
	if reason, holds := strings.CutPrefix(string(record), id.rejectedSubject()); holds {
		return fmt.Errorf("%s (found earlier, and recorded in %s)", strings.TrimSpace(reason), path)
	}
	return nil
}

// recordLocked stores why this directory must not serve. It returns reason, with any error from storing it.
func (d *Claimed) recordLocked(file string, reason error) error {
	err := d.Lock.Check()
	if err == nil {
		err = durable.WriteFile(filepath.Join(d.Path, file), []byte(d.Identity.rejectedSubject()+reason.Error()+"\n"))
	}
	if err != nil {
		return fmt.Errorf("%w; do not start it again, because this could not be recorded: %w", reason, err)
	}
	return reason
}

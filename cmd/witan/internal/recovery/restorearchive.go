package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/witan-kv/witan/cluster/backups"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/datafiles"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

// open returns the backup to restore.
func (r *restoration) open(ctx context.Context, cfg *offline.Config, report, stderr io.Writer) (io.ReadCloser, error) {
	ctx = withRetries(ctx, stderr)
	if r.moment.given() {
		return r.openMoment(ctx, cfg, report, stderr)
	}
	if r.founding != "" {
		return nil, errors.New("--founding needs --at")
	}
	in, err := openBackup(ctx, r.from, r.identityFiles...)
	if err != nil && backups.HasArchive(ctx, r.from) {
		err = errors.Join(err, errors.New("to restore from the archive there, use witan restore with --at TIME or --at latest"))
	}
	return in, err
}

// openMoment replays the archive into a file on the disk of the data directory. The file has no name,
// because that directory may be the only writable place, and must be empty for the restore.
func (r *restoration) openMoment(ctx context.Context, cfg *offline.Config, report, stderr io.Writer) (io.ReadCloser, error) {
	if info, err := os.Stat(r.from); err == nil && !info.IsDir() {
		return nil, fmt.Errorf("%s is a file, and a backup holds one moment; leave out --at and --before, or name the directory of an archive", r.from)
	}
	several := len(cfg.InitialCluster) > 1
	at, err := r.moment.parse(time.Now())
	if err != nil {
		return nil, err
	}
	if several && at.age {
		return nil, fmt.Errorf("an age would be another moment for each member; give all of them --at %s", timefmt.Format(at.Time, time.Local))
	}
	if isDataDir(cfg.DataDir) { // offline.Restore would say so only after the replay
		return nil, fmt.Errorf("the data directory %s is not empty; name another one, or move away all that is in it; %s", cfg.DataDir, datafiles.NoMemberFolder)
	}
	scratch := nearestExisting(cfg.DataDir)
	f, err := os.CreateTemp(scratch, ".witan-replay-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	got, err := r.replay(ctx, at, scratch, f, report, stderr)
	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	if several {
		fmt.Fprintf(report, "give the other members the same archive and --at %s; all must print the same new cluster\n", timefmt.Format(got.At, time.Local))
	}
	return f, nil
}

// nearestExisting returns dir, or the nearest of its parents that exists.
func nearestExisting(dir string) string {
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		return nearestExisting(filepath.Dir(dir))
	}
	return dir
}

// isDataDir reports whether dir holds the data of a member.
func isDataDir(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "identity.json"))
	return err == nil
}

package main

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"filippo.io/age"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

// newIdentity returns a public key of age, and the file with its private key.
func newIdentity(t *testing.T) (recipient, file string) {
	t.Helper()
	id, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	file = filepath.Join(t.TempDir(), "key.txt")
	if err := os.WriteFile(file, []byte(id.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return id.Recipient().String(), file
}

// TestScheduledBackups lets a member make backups, across restarts. For a while they are encrypted.
func TestScheduledBackups(t *testing.T) {
	data, dir := t.TempDir(), filepath.Join(t.TempDir(), "made", "by", "witan")
	flags := []string{"--name", "a/b", "--backup-dir", dir, "--backup-interval", "1s", "--backup-keep", "2"}
	p := startProcess(t, data, flags...)
	put(t, p.url, "/k", "v")
	first := awaitBackups(t, dir, 2, "")
	p.Stop(t, syscall.SIGKILL) // first, or it deletes old backups while they are verified
	left := ownBackups(t, dir)
	for _, name := range left {
		if !strings.HasPrefix(name, "a%2Fb-") {
			t.Errorf("the name of the member is not in %s", name)
		}
		if out, err := exec.Command("witan", "verify", filepath.Join(dir, name)).CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}

	// Unrelated files must stay, and the killed member's partial backup must be removed.
	newest := left[len(left)-1]
	unfinished, encrypted := newest+".tmp", newest+".age.tmp"
	for _, name := range []string{"other-1-2-20260101T000000Z.wbk", "notes.txt", unfinished, encrypted} {
		touch(t, filepath.Join(dir, name))
	}
	recipient, identity := newIdentity(t)
	p = startProcess(t, data, append(flags, "--backup-recipient", recipient)...)
	awaitBackups(t, dir, 2, newest+".age")
	for name, want := range map[string]bool{"other-1-2-20260101T000000Z.wbk": true, "notes.txt": true, unfinished: false, encrypted: false, first[0]: false} {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
	p.Stop(t, syscall.SIGTERM)

	// A restart does not trigger an early backup.
	flags[5] = "1h"
	p = startProcess(t, data, flags...)
	before := ownBackups(t, dir)
	put(t, p.url, "/k", "v2")
	p.Stop(t, syscall.SIGTERM)
	if after := ownBackups(t, dir); after[len(after)-1] != before[len(before)-1] {
		t.Errorf("%v were made after %v", after, before)
	}

	file := filepath.Join(dir, before[len(before)-1])
	if !strings.HasSuffix(file, ".wbk.age") {
		t.Errorf("an encrypted backup is called %s", file)
	}
	_, other := newIdentity(t)
	for _, tt := range []struct {
		args   []string
		status int
		want   string
	}{
		{[]string{"--identity", other, file, "--identity=" + identity}, exitOK, "nodes read: 1"},
		{[]string{file}, exitFailed, "is encrypted with age"},
		{[]string{"--identity", other, file}, exitFailed, "no --identity fits"},
		{[]string{"--identity", identity, other}, exitFailed, "is not encrypted"},
		{[]string{file, "--identity"}, exitUsage, "needs an argument"},
	} {
		var out strings.Builder
		if status := run(t.Context(), append([]string{"verify"}, tt.args...), nil, &out, &out); status != tt.status || !strings.Contains(out.String(), tt.want) {
			t.Errorf("%q: status %d, %s", tt.args, status, &out)
		}
	}
}

// A backup from a time when the clock was ahead neither delays a new one nor outlives it.
func TestBackupDatedInTheFuture(t *testing.T) {
	data, dir := t.TempDir(), t.TempDir()
	flags := append(peerFlags(t, "a/b"), "--backup-dir", dir, "--backup-keep", "1")
	p := startProcess(t, data, flags...)
	first := awaitBackups(t, dir, 1, "")[0]
	p.Stop(t, syscall.SIGTERM)
	future := first[:strings.LastIndexByte(first, '-')] + "-20990101T000000Z.wbk"
	if err := os.Rename(filepath.Join(dir, first), filepath.Join(dir, future)); err != nil {
		t.Fatal(err)
	}
	p = startProcess(t, data, flags...)
	p.awaitLog(t, "a backup is dated in the future")
	poll.Until(t, "the new backup is the only one", func() bool {
		names := ownBackups(t, dir)
		return len(names) == 1 && names[0] != future
	})
}

// A recovered cluster makes its first backup at once, and leaves the earlier backups alone.
func TestBackupsOutliveARecovery(t *testing.T) {
	data, dir := t.TempDir(), t.TempDir()
	flags := append(peerFlags(t, "a/b"), "--backup-dir", dir, "--backup-keep", "1")
	p := startProcess(t, data, flags...)
	awaitBackups(t, dir, 1, "")
	p.Stop(t, syscall.SIGTERM)
	p = startProcess(t, data, append(flags, "--force-new-cluster")...)
	p.awaitLog(t, "a scheduled backup was made")
	p.Stop(t, syscall.SIGTERM)
	if names := ownBackups(t, dir); len(names) != 2 || !strings.Contains(p.Log(), "backups of another founding") {
		t.Errorf("there are %v", names)
	}
}

// A unit or a pod may set a backup's destination as a flag, and the other backup settings as variables.
// init and restore then see only the variables.
func TestOnlyAServerNeedsABackupDestination(t *testing.T) {
	dir := t.TempDir()
	p := startProcess(t, t.TempDir(), "--name", "a/b", "--backup-dir", dir)
	backup := filepath.Join(dir, awaitBackups(t, dir, 1, "")[0])
	p.Stop(t, syscall.SIGTERM)

	env := []string{"WITAN_BACKUP_CONTINUOUS=true", "WITAN_BACKUP_KEEP=3", "WITAN_BACKUP_RECIPIENTS_FILE=not-mounted"}
	for _, tt := range []struct {
		args   []string
		status int
		want   string
	}{
		{[]string{"restore", backup}, exitOK, "of the new cluster"},
		{[]string{"init", "--address", "127.0.0.1", "--cluster-key", filepath.Join(t.TempDir(), "cluster.key")}, exitOK, "Start this member"},
		{[]string{"--print-config"}, exitFailed, "needs a place for the archive"},
		{nil, exitFailed, "needs a place for the archive"},
	} {
		var out strings.Builder
		args := slices.Concat(tt.args, []string{"--data-dir", t.TempDir()})
		status := run(t.Context(), args, env, &out, &out)
		if status != tt.status || !strings.Contains(out.String(), tt.want) {
			t.Errorf("%q: status %d, %s", tt.args, status, &out)
		}
	}
}

func ownBackups(t *testing.T, dir string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "a%2Fb-*"))
	if err != nil {
		t.Fatal(err)
	}
	paths = slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, ".tmp") })
	names := make([]string, len(paths))
	for i, path := range paths {
		names[i] = filepath.Base(path)
	}
	return names
}

// awaitBackups waits until there are exactly n backups, all newer than the
// one called after.
func awaitBackups(t *testing.T, dir string, n int, after string) (names []string) {
	t.Helper()
	poll.UntilNil(t, func() error {
		if names = ownBackups(t, dir); len(names) != n || names[0] <= after {
			return fmt.Errorf("there are %v", names)
		}
		return nil
	})
	return names
}

// A failed backup is logged, and the member keeps serving.
func TestScheduledBackupFails(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	touch(t, file)
	p := startProcess(t, t.TempDir(), "--backup-dir", file, "--backup-interval", "1s")
	p.Await(t, "two failures are logged", func() bool { return strings.Count(p.Log(), "a scheduled backup has failed") >= 2 })
	if code, body := put(t, p.url, "/k", "v"); code != http.StatusCreated {
		t.Errorf("%d %s", code, body)
	}
}

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cmd/witan/internal/backups"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/archive"
)

const verifyHelp = `witan verify checks a backup, an archive, a snapshot of etcd, or a stopped member's data directory.

usage: witan verify [--identity FILE] PATH

  --identity   a file with the private key for a backup that is encrypted with age; may be repeated

It reads everything there is, says what it found, and ends with status 1 if
something is wrong. A backup can be an s3:// URL, or - for standard input.
The keys of a snapshot of etcd are sorted in $TMPDIR, and a read-only
directory is copied there.

An archive is the --backup-dir or --backup-to of a member with --backup-continuous.
It is replayed in $TMPDIR or /var/tmp, and the spans that can be restored are printed.
`

// runVerify is `witan verify`.
func runVerify(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	path, identityFiles, err := verifyArgs(args)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprint(stdout, verifyHelp)
		return exitOK
	}
	if err != nil {
		return reportError(stderr, &config.UsageError{Err: err})
	}
	if err := verify(ctx, path, stdout, stderr, identityFiles...); err != nil {
		return reportError(stderr, err)
	}
	fmt.Fprintln(stdout, "nothing is wrong with it")
	return exitOK
}

// verifyArgs reads the command line. Unlike with package flag, the path may come first, and may begin with a dash.
func verifyArgs(args []string) (path string, identityFiles []string, _ error) {
	var paths []string
	for ; len(args) > 0; args = args[1:] {
		switch name, value, inline := strings.Cut(args[0], "="); {
		case isHelpFlag(args[0]):
			return "", nil, flag.ErrHelp
		case name != "--identity" && name != "-identity":
			paths = append(paths, args[0])
		case inline:
			identityFiles = append(identityFiles, value)
		case len(args) == 1:
			return "", nil, errors.New("flag needs an argument: -identity")
		default:
			args = args[1:]
			identityFiles = append(identityFiles, args[0])
		}
	}
	if len(paths) != 1 {
		return "", nil, errors.New("verify needs the path of a backup or of a data directory")
	}
	return paths[0], identityFiles, nil
}

func verify(ctx context.Context, path string, stdout, stderr io.Writer, identityFiles ...string) error {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		if err := config.RejectEtcdData(path); err != nil {
			return err
		}
		if !isDataDir(path) && backups.HasArchive(ctx, path) {
			return verifyArchive(ctx, path, identityFiles, stdout, stderr)
		}
		return verifyDir(path, stdout, stderr)
	}
	f, err := backups.Open(ctx, path, identityFiles...)
	if err != nil && backups.HasArchive(ctx, path) {
		return verifyArchive(ctx, path, identityFiles, stdout, stderr)
	} else if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()                        // it was only read
	if len(identityFiles) > 0 && !backups.WasEncrypted(f) { // or success would seem to prove the key
		printWarnings(stderr, []string{sourceName(path) + " is not encrypted, so --identity is not used"})
	}
	return verifyBackup(ctx, f, path, stdout)
}

func verifyArchive(ctx context.Context, path string, identityFiles []string, stdout, stderr io.Writer) error {
	source := archiveSource{from: path, identityFiles: identityFiles}
	return source.read(ctx, scratchDir(), stderr, func(r *archive.Reader) error {
		fmt.Fprintf(stdout, "%s: a continuous backup\n", r.Target.Path(""))
		return r.Verify(ctx, stdout)
	})
}

func verifyBackup(ctx context.Context, r io.Reader, path string, stdout io.Writer) error {
	found, err := offline.VerifyBackupContext(ctx, r)
	if found.Etcd != nil {
		printEtcdSnapshot(stdout, path, found.Etcd)
	}
	if found.ClusterID != 0 {
		fmt.Fprintf(stdout, "%s: backup of cluster %x at index %d, %s; groups: %d, version: %s\n",
			sourceName(path), found.ClusterID, found.Index, found.Time.Format(time.RFC3339), found.Groups, found.Version)
		fmt.Fprintf(stdout, "nodes read: %d\n", found.Nodes)
	}
	if found.FlatUsed() {
		fmt.Fprintf(stdout, "v3 keys read: %d, leases: %d; revision %d\n", found.FlatKeys, found.Leases, found.Revision)
	}
	printUsers(stdout, "read", found.TreeUsers, found.FlatUsers, found.Unified)
	printDetached(stdout, found.Etcd)
	printNoQuorum(stdout, &found.Info)
	return err
}

func verifyDir(dir string, stdout, stderr io.Writer) error {
	found, err := offline.VerifyDir(offline.Config{DataDir: dir, Logger: newLogger(stderr, "warn")})
	if found.ClusterID != 0 {
		fmt.Fprintf(stdout, "%s: member %x of cluster %x; members: %d, groups: %d\n", dir, found.MemberID, found.ClusterID, found.Members, len(found.Groups))
	}
	for i, g := range found.Groups {
		fmt.Fprintf(stdout, "group %d: nodes: %d (directories: %d, with a TTL: %d), events: %d; index %d; %s; hash %016x\n",
			i, g.Nodes, g.Directories, g.WithTTL, g.Events, g.Index, describeLog(&g), g.Hash)
	}
	for _, g := range found.Added {
		fmt.Fprintf(stdout, "group %s: v3 keys: %d, leases: %d; revision %d; %s; hash %016x\n",
			g.Kind, g.Nodes, g.WithTTL, g.Index, describeLog(&g.GroupReport), g.Hash)
	}
	printUsers(stdout, "read", found.TreeUsers, found.FlatUsers, found.Unified)
	return err
}

func describeLog(g *offline.GroupReport) string {
	if g.LogLast == 0 && g.RaftIndex > 0 {
		return fmt.Sprintf("log: not read, applied: %d", g.RaftIndex)
	}
	if g.LogLast == 0 {
		return "not started yet"
	}
	return fmt.Sprintf("log: %d to %d, applied: %d", g.LogFirst, g.LogLast, g.RaftIndex)
}

// Package snapfile has what the commands for backups and for snapshots share: reading etcd's format with the
// help of the server's program, and the rule for copies without a quorum.
package snapfile

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// etcdMagic is in the first page of etcd's database, at etcdMagicAt.
const etcdMagic, etcdMagicAt = "\xed\xda\x0c\xed", 16

// IsEtcd reports whether a file begins as a snapshot in etcd's format.
func IsEtcd(in *bufio.Reader) bool {
	head, _ := in.Peek(etcdMagicAt + len(etcdMagic))
	return string(head[min(etcdMagicAt, len(head)):]) == etcdMagic
}

// AsBackup calls read with the file, which it converts to a backup if it has etcd's format.
func AsBackup(ctx context.Context, app *cli.App, file io.Reader, read func(io.Reader) error) error {
	in := bufio.NewReader(file)
	if !IsEtcd(in) {
		return read(in)
	}
	r, w := io.Pipe()
	result := make(chan error, 1)
	go func() {
		result <- read(r)
		_, _ = io.Copy(io.Discard, r) // so that witan fails only for reasons of its own
	}()
	err := Witan(ctx, app, in, w, "convert", "-")
	w.CloseWithError(err)
	if readErr := <-result; err == nil {
		return readErr
	}
	return err
}

// WarnIfBucket warns of a destination that is written like a bucket. The server accepts such URLs, but witanctl
// takes one for a local path, and a script may rely on that.
func WarnIfBucket(app *cli.App, path string) {
	if strings.HasPrefix(path, "s3://") {
		app.Warnf("witanctl cannot upload to S3, and takes %s for a path on this machine. "+
			"Upload the file yourself, or start a member with --backup-to.", path)
	}
}

// Stale is the flag --stale.
type Stale bool

// Bind adds the flag to a command.
func (s *Stale) Bind(cmd *cobra.Command) {
	cmd.Flags().BoolVar((*bool)(s), "stale", false, "overwrite an existing FILE even if the data comes from a member without a quorum")
}

// Check returns an error unless the copy of a member without a quorum may be saved as file.
func (s Stale) Check(file string) error {
	if _, err := os.Stat(file); err == nil && !s {
		return fmt.Errorf("%s exists and is kept, because it may be newer than a copy without a quorum; name another file, or add --stale to replace it", file)
	}
	return nil
}

// Package snapfile has what the commands for backups and for snapshots share: reading etcd's format with the
// help of the server's program, and the rule for their destinations.
package snapfile

import (
	"bufio"
	"context"
	"fmt"
	"io"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/util/localpath"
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

// CheckDestination rejects a URL as the place of a backup.
func CheckDestination(path string) error {
	if err := localpath.Check(path); err != nil {
		return fmt.Errorf("%w, and upload the file yourself, or let a member upload its backups to S3 with --backup-to", err)
	}
	return nil
}

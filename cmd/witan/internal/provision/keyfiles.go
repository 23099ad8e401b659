// Package provision has the commands that write keys and certificates: init, cert and rotate-key.
package provision

import (
	"cmp"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/internal/util/durable"
)

// The files of init and rotate-key, which share a directory.
const (
	keyFileName     = "cluster.key"
	caFileName      = "ca.crt"
	newCAFileName   = "new-ca.crt"
	rootEnvFileName = "root.env"

	secretMode, publicMode fs.FileMode = 0o600, 0o644
)

// outputFile is a file that a command writes.
type outputFile struct {
	path    string
	content []byte
	mode    fs.FileMode
}

// caFile returns the file with which clients verify the members.
func caFile(path string, key *clusterkey.Key) outputFile {
	return outputFile{path, encodePEM("CERTIFICATE", key.Clients.Certificate().Raw), publicMode}
}

func encodePEM(kind string, blocks ...[]byte) (text []byte) {
	for _, der := range blocks {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})...)
	}
	return text
}

// createFiles writes all of the files or none. It fails if a name exists, also as a symbolic link.
func createFiles(files ...outputFile) error {
	for i, file := range files {
		f, err := os.OpenFile(file.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, file.mode)
		if errors.Is(err, fs.ErrExist) {
			err = fmt.Errorf("%s exists, and is not overwritten", file.path)
		}
		if err != nil {
			return errors.Join(err, removeFiles(files[:i]))
		}
		_, err = f.Write(file.content)
		if err := cmp.Or(err, f.Sync(), f.Close(), durable.Sync(filepath.Dir(file.path))); err != nil {
			return errors.Join(err, removeFiles(files[:i+1]))
		}
	}
	return nil
}

func removeFiles(files []outputFile) (err error) {
	for _, file := range files {
		err = errors.Join(err, os.Remove(file.path))
	}
	return err
}

// replace writes the file in one step. An existing file keeps its owner and mode, because root may
// replace a key that the member reads as another user.
func (file outputFile) replace() error {
	old, err := os.Lstat(file.path)
	if err != nil {
		return createFiles(file)
	}
	if !old.Mode().IsRegular() {
		return fmt.Errorf("%s is a link or another special file, and is not replaced; work on a copy", file.path)
	}
	f, err := durable.CreateIn(filepath.Dir(file.path))
	if err != nil {
		return err
	}
	defer f.Discard()
	owner := old.Sys().(*syscall.Stat_t)
	_, err = f.Write(file.content)
	if err := cmp.Or(err, f.Chown(int(owner.Uid), int(owner.Gid)), f.Chmod(old.Mode().Perm()&(file.mode|0o040))); err != nil {
		return fmt.Errorf("replacing %s: %w", file.path, err)
	}
	return f.Commit(file.path)
}

// writing guards a command against the flags with which a member only prints something.
func writing(run command.Run) command.Run {
	return func(ctx context.Context, call *command.Call) error {
		if call.Config.Version || call.Config.PrintConfig {
			return command.Usagef("this command takes neither --version nor --print-config")
		}
		return run(ctx, call)
	}
}

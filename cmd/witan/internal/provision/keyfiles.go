package main

import (
	"cmp"
	"encoding/pem"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/internal/durable"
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

// readClusterKey reads the file of --cluster-key.
func readClusterKey(path string) (*clusterkey.Key, error) {
	if path == "" {
		return nil, errors.New("no cluster key given; set --cluster-key FILE")
	}
	key, err := clusterkey.Read(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return key, nil
}

// keyCommand is a subcommand that takes --cluster-key from the same sources as a member.
type keyCommand struct {
	flags    *flag.FlagSet
	help     string
	operands int
	do       func(c *config.Config, operands []string) error
}

func (k keyCommand) run(args, env []string, stdout, stderr io.Writer) int {
	settings, operands, err := config.SplitArgs(k.flags, args)
	if err != nil {
		return reportError(stderr, err)
	}
	c, warnings, err := config.Parse(settings, env)
	printWarnings(stderr, warnings)
	switch {
	case err != nil:
	case c.Help:
		fmt.Fprint(stdout, k.help)
	case c.Version || c.PrintConfig:
		err = &config.UsageError{Err: fmt.Errorf("%s takes neither --version nor --print-config", k.flags.Name())}
	case len(operands) != k.operands:
		err = &config.UsageError{Err: fmt.Errorf("wrong number of arguments: %d instead of %d; see witan %s --help", len(operands), k.operands, k.flags.Name())}
	default:
		err = k.do(&c, operands)
	}
	if err != nil {
		return reportError(stderr, err)
	}
	return exitOK
}

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// imagePrograms has the binary behind each name in the container image.
var imagePrograms = map[string]string{"witan": "witan", "etcd": "witan", "etcdutl": "witan", "witanctl": "witanctl", "etcdctl": "witanctl"}

// execNamedProgram replaces this process if args begin with a program that is installed beside it. etcd's image has
// no entry point, so its users write "docker run IMAGE etcd --name …". Ours has witan, for "docker run IMAGE --name …".
func execNamedProgram(args []string) error {
	if len(args) == 0 {
		return nil
	}
	name := filepath.Base(args[0])
	self, err := os.Executable()
	if err != nil || imagePrograms[name] == "" {
		return nil
	}
	dir := filepath.Dir(self)
	binary := filepath.Join(dir, imagePrograms[name])
	if target, _ := filepath.EvalSymlinks(filepath.Join(dir, name)); target != binary {
		return nil // it is missing, or the real etcd
	}
	return fmt.Errorf("cannot run %s: %w", binary, syscall.Exec(binary, args, os.Environ())) //nolint:gosec // one of our two binaries
}

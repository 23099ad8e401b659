package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// imagePrograms has the binary behind each name in the container image.
var imagePrograms = map[string]string{"witan": "witan", "etcd": "witan", "etcdutl": "witan", "witanctl": "witanctl", "etcdctl": "witanctl"}

// execNamedProgram replaces this process if args begin with a program that is installed beside it. etcd's image has
// no entry point, so its users write "docker run IMAGE etcd --name …". Ours has witan, for "docker run IMAGE --name …".
func execNamedProgram(args []string) error {
	if len(args) == 0 || !mayBeProgram(args[0]) {
		return nil
	}
	binary := installedProgram(filepath.Base(args[0]))
	if binary == "" {
		return nil
	}
	return fmt.Errorf("cannot run %s: %w", binary, syscall.Exec(binary, args, os.Environ())) //nolint:gosec // one of our two binaries
}

// mayBeProgram tells the name or path of a program from a setting or a directory, such as /var/lib/etcd.
// The path need not exist, because other images install etcd in other places.
func mayBeProgram(word string) bool {
	if strings.HasPrefix(word, "-") || strings.Contains(word, "=") {
		return false
	}
	if parent := filepath.Dir(word); parent == "." || parent == "/" {
		return true // "etcd" and "/etcd" are commands, although the image has a directory of that name
	}
	info, err := os.Stat(word)
	return err != nil || !info.IsDir()
}

// installedProgram returns our binary that is installed under a name beside this one, or "".
func installedProgram(name string) string {
	self, err := os.Executable()
	if err != nil || imagePrograms[name] == "" {
		return ""
	}
	dir := filepath.Dir(self)
	binary := filepath.Join(dir, imagePrograms[name])
	if target, _ := filepath.EvalSymlinks(filepath.Join(dir, name)); target != binary {
		return "" // it is missing, or the real etcd
	}
	return binary
}

// mistakenForProgram returns how many leading arguments release 0.7.0 drops, because they end in a name of the server.
func mistakenForProgram(args []string) int {
	for i, arg := range args {
		if filepath.Base(installedProgram(filepath.Base(arg))) != "witan" {
			return i
		}
	}
	return len(args)
}

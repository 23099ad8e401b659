//go:build !linux

package procs

import "syscall"

// childAttributes returns nil: only Linux can kill a child when its parent dies.
func childAttributes() *syscall.SysProcAttr { return nil }

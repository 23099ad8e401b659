//go:build !linux

package witantest

import "syscall"

func processAttributes() *syscall.SysProcAttr { return nil }

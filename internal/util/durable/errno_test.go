package durable

import (
	"syscall"
	"testing"
)

func TestNamesErrno(t *testing.T) {
	for text, want := range map[string]bool{
		"no space left on device":                                     true,
		"write /d/000001.log: no space left on device":                true,
		"while opening err: sync /d: input/output error, retrying":    true,
		"cannot truncate\nno space left on device":                    true,
		"write /no space left on device/x: no space left on device":   true,
		"/srv/no space left on device/MANIFEST: bad magic":            false,
		"open no space left on device: not a directory":               false,
		"checksum mismatch in: no space left on device/db/000001.sst": false,
		"/srv/input/output error: bad magic":                          false,
		"open /d: permission denied":                                  false,
	} {
		if got := NamesErrno(text, syscall.ENOSPC, syscall.EIO); got != want {
			t.Errorf("%q: %v", text, got)
		}
	}
}

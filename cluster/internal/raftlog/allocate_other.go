//go:build !linux

package raftlog

import "errors"

func allocateLength(uintptr, int64) error { return errors.ErrUnsupported }

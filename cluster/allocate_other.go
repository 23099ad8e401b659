//go:build !linux

package cluster

import "errors"

func allocateLength(uintptr, int64) error { return errors.ErrUnsupported }

//go:build !linux

package datadir

import (
	"errors"
	"os"
)

func allocate(*os.File, uint64) error { return errors.ErrUnsupported }

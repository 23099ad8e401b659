package datadir

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/internal/util/durable"
)

// NewInstance returns a random, non-zero number to identify a data directory. Members authenticate
// each other with it, so it must be unpredictable.
func NewInstance() uint64 {
	var b [8]byte
	for {
		_, _ = rand.Read(b[:]) // never fails
		if n := binary.BigEndian.Uint64(b[:]); n != 0 {
			return n
		}
	}
}

// LoadInstance returns the instance number of a directory that has no identity yet. The first call
// stores it in a file, so a process that crashes while it joins retries with the same number.
func LoadInstance(dir string) (uint64, error) {
	b, err := os.ReadFile(filepath.Join(dir, instanceFile))
	if err == nil {
		if instance, err := strconv.ParseUint(strings.TrimSpace(string(b)), 16, 64); err == nil {
			return instance, nil
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("cluster: %w", err)
	}
	instance := NewInstance()
	if err := durable.WriteFile(filepath.Join(dir, instanceFile), []byte(strconv.FormatUint(instance, 16)+"\n")); err != nil {
		return 0, fmt.Errorf("cluster: %w", err)
	}
	return instance, nil
}

// ForgetInstance removes the file of LoadInstance. Call it after the identity is saved.
func ForgetInstance(dir string) error {
	err := os.Remove(filepath.Join(dir, instanceFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cluster: %w", err)
	}
	return nil
}

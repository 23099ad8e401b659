//go:build !linux

package badgerguard

// Elsewhere than on Linux a disk that is full when Badger writes ends the process with a signal (see mapped_linux.go).

func allocateFiles(string, func()) (forget func(), err error) { return func() {}, nil }

func (*DB) allocateValueLog(int) error { return nil }

func (*DB) prepare(int) error { return nil }

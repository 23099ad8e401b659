package procstat

import (
	"os"

	"golang.org/x/sys/unix"
)

// EvictFromPageCache makes the next process read a program from disk, as after a reboot. On a virtual machine,
// a quiet server can use a fifth more CPU if it runs from the pages that the linker or cp has just written.
// A comparison would then favour whichever program is older.
func EvictFromPageCache(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	_ = file.Sync() // only clean pages are evicted; a read-only file system may reject the call
	return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
}

package cli

import (
	"fmt"
	"io"
	"os"
)

// MaxInputBytes is the most input that a command holds in memory as one text. It is far above any real configuration,
// and keeps a stray file, such as a core dump, from exhausting the memory.
const MaxInputBytes = 64 << 20

// TooLargeError is the limit, in bytes, that an input exceeds.
type TooLargeError int64

func (e TooLargeError) Error() string {
	return fmt.Sprintf("the input is larger than the limit of %d MiB", e>>20)
}

// ReadFile is os.ReadFile for a file of at most limit bytes. It checks the size before it reads.
func ReadFile(name string, limit int64) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && info.Size() > limit {
		return nil, fmt.Errorf("%s: %w", name, TooLargeError(limit))
	}
	return readAtMost(file, limit) // a pipe or a device has no size
}

func readAtMost(in io.Reader, limit int64) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(in, limit+1))
	if int64(len(data)) > limit {
		return nil, TooLargeError(limit)
	}
	return data, err
}

package treefile

import (
	"fmt"
	"io"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

var errTooLarge = fmt.Errorf("%w; only JSON and YAML with many keys may be larger, so check the file's name, or split the file",
	cli.TooLargeError(cli.MaxInputBytes))

// readAhead limits how much of a file is read without yielding a key, since the parsers hold all of that in memory.
// This is the whole file for most syntaxes, whereas JSON and YAML may be of any size.
type readAhead struct {
	in        io.Reader
	limit     int
	pending   int  // bytes since the last key
	unlimited bool // a dump must open, whatever the size of its values
}

// Read implements io.Reader.
func (r *readAhead) Read(p []byte) (int, error) {
	n, err := r.in.Read(p)
	r.pending += n
	if r.pending > r.limit && !r.unlimited {
		return 0, errTooLarge
	}
	return n, err
}

package badgerguard

import (
	"os"
	"testing"
)

func TestScrubIgnoresATableThatIsBeingDeleted(t *testing.T) {
	t.Parallel()
	d := mustOpen(t, t.TempDir())
	defer d.mustClose()
	const gone = 1000
	must(t, os.WriteFile(tablePath(d.dir, gone), nil, 0o600)) // Badger truncates a file before it removes it
	must(t, d.scrubTable(gone))
}

package badgerguard

import (
	"errors"
	"math"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestNextPollRecordsANewTable(t *testing.T) {
	t.Parallel()
	d := mustOpen(t, t.TempDir())
	defer d.mustClose()
	var w written
	for newestMemtable(d.dir) < 2 {
		w.megabytes(t, d, 1)
	}
	poll.Until(t, "a table is written", func() bool { return len(d.Badger.Tables()) > 0 })
	withoutTable := progress{commit: math.MaxUint64, table: d.Badger.Tables()[0].ID - 1}
	must(t, d.Poll())
	if err := d.highWater.verify(withoutTable); !errors.Is(err, ErrDamaged) {
		t.Errorf("a manifest without the table gives %v", err)
	}
}

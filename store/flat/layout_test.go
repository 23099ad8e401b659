package flat

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/util/dirglob"
	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// damageLogs changes text in the value logs in dir, in place, and reports whether it was there.
func (r *replica) damageLogs(dir, text string) (found bool) {
	for _, path := range must(dirglob.Glob(dir, "*.vlog")) {
		if at := bytes.Index(must(os.ReadFile(path)), []byte(text)); at >= 0 {
			f := must(os.OpenFile(path, os.O_WRONLY, 0))
			must(f.WriteAt([]byte(strings.ToUpper(text)), int64(at)))
			r.ok(f.Close())
			found = true
		}
	}
	return found
}

func TestShortValuesInTheValueLogAreVerified(t *testing.T) {
	t.Parallel()
	for size, logged := range map[int]bool{valueThreshold - 10: false, valueThreshold: true, inlineBytes + 1: true} {
		r := newSmall(t)
		value := strings.Repeat("v", size)
		r.put("key", value, 0)
		dir := r.engine.DB().Guard.Dir()
		r.ok(r.Close())
		found := r.damageLogs(dir, value)
		if _, err := verify(r.options, r.limits); found != logged || errors.Is(err, badgerguard.ErrDamaged) != logged {
			t.Errorf("%d bytes: in the value log is %t, and a change there gives %v", size, found, err)
		}
	}
}

// On a cold disk each read of the value log would be a seek.
func TestLongCountReadsNoValueLog(t *testing.T) {
	t.Parallel()
	r := newSmall(t)
	const keys = 10_000
	last := strings.Repeat("z", valueThreshold)
	r.fill(keys-1, valueThreshold, 0)
	r.put(string(numbered(keys-1)), last, 0)
	r.restart()
	if !r.damageLogs(r.engine.DB().Guard.Dir(), last) {
		t.Fatal("the value is not in the log")
	}
	if got, _ := r.counted(&pb.RangeRequest{Key: filled, RangeEnd: filledEnd, CountOnly: true}); got != keys {
		t.Errorf("counted %d", got)
	}
	_ = r.Close() // it may have noticed the damage
}

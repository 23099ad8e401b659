package flat

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/dirglob"
	"github.com/witan-kv/witan/store/internal/badgerguard"
)

func TestShortValuesInTheValueLogAreVerified(t *testing.T) {
	t.Parallel()
	r := newSmall(t)
	inline, apart := strings.Repeat("i", inlineBytes), strings.Repeat("a", valueThreshold)
	r.put("inline", inline, 0)
	r.put("apart", apart, 0)
	dir := r.engine.DB().Guard.Dir()
	r.ok(r.Close())
	for _, path := range must(dirglob.Glob(dir, "*.vlog")) {
		log := must(os.ReadFile(path))
		if bytes.Contains(log, []byte(inline)) {
			t.Error("a record is in the value log")
		}
		r.ok(os.WriteFile(path, bytes.ReplaceAll(log, []byte(apart), []byte(strings.ToUpper(apart))), 0o600))
	}
	if _, err := verify(r.options, r.limits); !errors.Is(err, badgerguard.ErrDamaged) {
		t.Errorf("got %v, want that the changed value is noticed", err)
	}
}

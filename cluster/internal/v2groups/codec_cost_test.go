package v2groups

import (
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/store"
)

func TestWhichBatchesAreLarge(t *testing.T) {
	set := store.Command{Op: store.OpSet, Key: store.ParseKey("/a")}
	for name, tt := range map[string]struct {
		ops   []store.Command
		large bool
	}{
		"a few keys":    {slices.Repeat([]store.Command{set}, smallBatchOps), false},
		"many keys":     {slices.Repeat([]store.Command{set}, smallBatchOps+1), true},
		"a directory":   {[]store.Command{set, {Op: store.OpDelete, Dir: true, Recursive: true}}, true},
		"a large value": {[]store.Command{set, {Op: store.OpSet, Value: strings.Repeat("v", proposal.LargeCommand)}}, true},
	} {
		if size := (codec{}).Cost(store.Command{Op: store.OpBatch, Batch: tt.ops}); size >= proposal.LargeCommand != tt.large {
			t.Errorf("%s: a cost of %d", name, size)
		}
	}
}

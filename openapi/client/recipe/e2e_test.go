//go:build e2e

package recipe

import (
	"fmt"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

func TestE2ERecipesOnEtcd(t *testing.T) {
	endpoint := binaries.StartEtcd(t).URL
	testRecipes(t, endpoint)
	t.Run("delays", func(t *testing.T) { testDelaysNeedBatches(newFixture(t, endpoint)) })
}

// Without batches a delay fails with its reason. No job is added, and none is lost.
func testDelaysNeedBatches(f fixture) {
	q := f.queue()
	id := must(q.Push(f.ctx, "job"))
	for _, err := range []error{errorOf(q.PushAfter(f.ctx, "delayed", 1)), errorOf(must(q.TryPop(f.ctx)).FailAfter(f.ctx, longTTL))} {
		if !strings.Contains(fmt.Sprint(err), "batch") {
			f.Errorf("got the error %v, want one that names batches", err)
		}
	}
	job := must(q.TryPop(f.ctx))
	f.wantEqual(job.ID, id)
	f.wantError(job.Ack(f.ctx), nil)
	f.wantError(errorOf(q.TryPop(f.ctx)), ErrEmpty)
}

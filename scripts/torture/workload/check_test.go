package workload

import (
	"io"
	"testing"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

func TestTooFewOperationsFail(t *testing.T) {
	ok, unknown := &history.Op{Outcome: history.OK}, &history.Op{Outcome: history.Unknown}
	many := func(op *history.Op, n int) (out []*history.Op) {
		for range n {
			out = append(out, op)
		}
		return out
	}
	for name, c := range map[string]struct {
		ops  []*history.Op
		want int
	}{
		"enough":           {many(ok, 200), 0},
		"too few":          {many(ok, 199), 1},
		"too many unknown": {append(many(ok, 200), many(unknown, 60)...), 1},
	} {
		t.Run(name, func(t *testing.T) {
			run := harness.NewRun("x", harness.Config{}, io.Discard)
			NewDriver(run).checkEnoughOps(c.ops, 10*time.Second)
			if got := len(run.Report.Inconclusive); got != c.want {
				t.Errorf("inconclusive for %d reasons: %v", got, run.Report.Inconclusive)
			}
		})
	}
}

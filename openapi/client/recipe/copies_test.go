package recipe

import (
	"fmt"
	"path"
	"strings"

	"github.com/witan-kv/witan/internal/coord"
)

// A queue or a topic refuses new items behind a copy with a high id, also outside /queues and /topics.
func testIDsAboveIndex(f fixture) {
	q, topic := f.queue(), Topic{Client: f.client, Dir: f.dir + "/news"}
	copies := []string{q.jobKey(coord.ID(1 << 50)), path.Join(topic.Dir, coord.ID(1<<50))}
	addInEachWay := func() map[string]error {
		return map[string]error{
			"Push":      errorOf(q.Push(f.ctx, "new")),
			"PushAfter": errorOf(q.PushAfter(f.ctx, "new", longTTL)),
			"PushBatch": errorOf(q.PushBatch(f.ctx, []string{"a", "b"}, 0)),
			"PushOnce":  errorOf(q.PushOnce(f.ctx, []string{"new"}, 0)),
			"Publish":   errorOf(topic.Publish(f.ctx, "new")),
		}
	}
	for _, key := range copies {
		must(f.client.Set(f.ctx, key, "copy", nil))
	}
	for method, err := range addInEachWay() {
		if !strings.Contains(fmt.Sprint(err), "raise the cluster's indexes") {
			f.Errorf("%s: got the error %v, want one that names the cure", method, err)
		}
	}
	for _, key := range copies {
		must(f.client.Delete(f.ctx, key, nil))
	}
	for _, err := range addInEachWay() {
		f.wantError(err, nil)
	}
}

package plan

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/witantest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestApply(t *testing.T) {
	m := witantest.Start(t, "--groups", "4", "--max-batch-bytes", "4096")
	c := must(client.New(client.Config{Endpoints: []string{m.URL}, Timeout: time.Minute}))
	ctx, quiet := t.Context(), func(int) {}
	changesTo := func(document string) []Change {
		return Replace(must(Read(ctx, c, "/", 0)), must(treefile.Parse([]byte(document))))
	}

	t.Run("a write made meanwhile is never lost", func(t *testing.T) {
		for _, key := range []string{"/a/changed", "/a/removed", "/a/added", "/a/dir/_new"} {
			must(Apply(ctx, c, changesTo("a: {changed: 1, removed: 1, dir: {k: 1}}"), quiet))
			changes := changesTo("a: {changed: 2, added: 2}")
			must(c.Set(ctx, key, "theirs", nil))
			if done, err := Apply(ctx, c, changes, quiet); done != 0 || !strings.Contains(fmt.Sprint(err), "was changed meanwhile") {
				t.Errorf("%s: %d changes made, error %v", key, done, err)
			}
			if got := must(c.Get(ctx, key, nil)).Node.Value; got != "theirs" {
				t.Errorf("%s = %q", key, got)
			}
		}
	})

	t.Run("batches are split by size and group, and resumed", func(t *testing.T) {
		document := "a: " + strings.Repeat("x", 5000) + "\n" // replaces a directory, and fits into no batch
		for i := range 60 {
			document += fmt.Sprintf("d%d/k%d: %s\n", i%6, i, strings.Repeat("x", 500))
		}
		interrupted, cancel := context.WithCancel(ctx)
		defer cancel()
		all := changesTo(document)
		done, err := Apply(interrupted, c, all, func(int) { cancel() })
		rest := changesTo(document)
		if err == nil || done == 0 || done+len(rest) != len(all) {
			t.Fatalf("%d of %d changes made, %d left, error %v", done, len(all), len(rest), err)
		}
		must(Apply(ctx, c, rest, quiet))
		if left := changesTo(document); len(left) > 0 {
			t.Errorf("%d changes are left", len(left))
		}
	})
}

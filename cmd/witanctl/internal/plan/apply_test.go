package plan

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/undo"
	"github.com/witan-kv/witan/openapi/client"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestApply(t *testing.T) {
	m := binaries.Start(t, "--groups", "4", "--max-batch-bytes", "4096")
	c := must(client.New(client.Config{Endpoints: []string{m.URL}, Timeout: time.Minute}))
	ctx, quiet := t.Context(), kvclient.ApplyOptions{}
	changesTo := func(document string) iter.Seq[undo.Step] {
		return must(Compare(ctx, kvclient.V2(c), must(treefile.Parse(strings.NewReader(document), treefile.Options{})).Tree, true)).InOrder()
	}

	t.Run("a write made meanwhile is never lost", func(t *testing.T) {
		for _, key := range []string{"/a/changed", "/a/removed", "/a/added", "/a/dir/_new"} {
			must(kvclient.Apply(ctx, kvclient.V2(c), changesTo("a: {changed: 1, removed: 1, dir: {k: 1}}"), quiet))
			changes := changesTo("a: {changed: 2, added: 2}")
			must(c.Set(ctx, key, "theirs", nil))
			if done, err := kvclient.Apply(ctx, kvclient.V2(c), changes, quiet); done != 0 || !strings.Contains(fmt.Sprint(err), "was changed meanwhile") {
				t.Errorf("%s: %d changes made, error %v", key, done, err)
			}
			if got := must(c.Get(ctx, key, nil)).Node.Value; got != "theirs" {
				t.Errorf("%s = %q", key, got)
			}
		}
	})

	t.Run("changed keys are skipped with what depends on them", func(t *testing.T) {
		must(kvclient.Apply(ctx, kvclient.V2(c), changesTo("a: {busy: 1, calm: 1, kind: 1, dir: {j: 1, k: 1}}"), quiet))
		const wanted = "a: {busy: 2, calm: 2, kind: {k: 2}}"
		changes := changesTo(wanted)
		for _, key := range []string{"/a/busy", "/a/kind", "/a/dir/k"} {
			must(c.Set(ctx, key, "theirs", nil))
		}
		done, err := kvclient.Apply(ctx, kvclient.V2(c), changes, kvclient.ApplyOptions{MaySkip: func(undo.Step) bool { return true }})
		skipped, ok := errors.AsType[*kvclient.SkippedError](err)
		if !ok || done != 2 || fmt.Sprint(skipped.Keys) != "[/a/kind /a/busy /a/kind /a/kind/k /a/dir/k /a/dir]" || Count(changesTo(wanted)) != 6 {
			t.Errorf("%d changes made, error %#v", done, err)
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
		done, err := kvclient.Apply(interrupted, kvclient.V2(c), all, kvclient.ApplyOptions{Progress: func(int) { cancel() }})
		rest := changesTo(document)
		if err == nil || done == 0 || done+Count(rest) != Count(all) {
			t.Fatalf("%d of %d changes made, %d left, error %v", done, Count(all), Count(rest), err)
		}
		must(kvclient.Apply(ctx, kvclient.V2(c), rest, quiet))
		if left := changesTo(document); Count(left) > 0 {
			t.Errorf("%d changes are left", Count(left))
		}
	})
}

// A batch may touch 16 MiB, and that includes the values which it replaces or removes.
func TestApplySplitsALargeReplacement(t *testing.T) {
	m := binaries.Start(t)
	c := must(client.New(client.Config{Endpoints: []string{m.URL}, Timeout: time.Minute}))
	tree := func(keys int, value string) *treefile.Tree {
		var b treefile.Builder
		b.Add(treefile.Node{Key: "/a", Dir: true})
		for i := range keys {
			b.Add(treefile.Node{Key: fmt.Sprint("/a/", i), Value: value})
		}
		return b.Tree(treefile.V2, "/a")
	}
	changesTo := func(wanted *treefile.Tree) iter.Seq[undo.Step] {
		return must(Compare(t.Context(), kvclient.V2(c), wanted, true)).InOrder()
	}
	large := tree(20, strings.Repeat("x", 1e6))
	for _, wanted := range []*treefile.Tree{tree(20, "small"), tree(0, "")} {
		must(kvclient.Apply(t.Context(), kvclient.V2(c), changesTo(large), kvclient.ApplyOptions{}))
		if err := kvclient.ApplyAtomically(t.Context(), kvclient.V2(c), changesTo(wanted)); !errors.Is(err, kvclient.ErrTooLarge) {
			t.Errorf("as one batch: %v", err)
		}
		must(kvclient.Apply(t.Context(), kvclient.V2(c), changesTo(wanted), kvclient.ApplyOptions{}))
		if left := Count(changesTo(wanted)); left > 0 {
			t.Errorf("%d changes are left", left)
		}
	}
}

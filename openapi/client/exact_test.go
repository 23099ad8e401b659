package client_test

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/recipe"
)

func TestWritesRejectDots(t *testing.T) {
	t.Parallel()
	c, ctx := connect(t, binaries.Start(t).URL), testContext(t)
	index := must(c.Set(ctx, "/users/bob", "kept", nil)).Node.ModifiedIndex
	for _, key := range []string{"/users/eve/..", "users/./", "../users"} {
		queue := recipe.Queue{Client: c, Dir: key}
		for name, err := range map[string]error{
			"Set":           errorOf(c.Set(ctx, key+"/bob", "new", nil)),
			"CreateInOrder": errorOf(c.CreateInOrder(ctx, key, "new", 0)),
			"Delete":        errorOf(c.Delete(ctx, key, &client.DeleteOptions{Recursive: true})),
			"Batch":         errorOf(c.Batch(ctx, client.Op{Op: client.OpDelete, Key: key, Recursive: true})),
			"PutSettings":   errorOf(c.PutSettings(ctx, key, map[string]string{"bob": "new"}, nil)),
			"Undo":          errorOf(c.Undo(ctx, key, index, nil)),
			"Forget":        errorOf(c.Forget(ctx, key, &client.ForgetOptions{Recursive: true})),
			"Push":          errorOf(queue.Push(ctx, "job")),
			"Acquire":       errorOf(recipe.Lock{Client: c, Dir: key}.Acquire(ctx)),
			"Register":      recipe.Registry{Client: c, Dir: key}.Register(ctx, "db:1"),
		} {
			if err == nil || !strings.Contains(err.Error(), "has the segment") {
				t.Errorf("%s of %s: %v", name, key, err)
			}
		}
	}
	r := must(c.Get(ctx, "../members/../users/bob", nil))
	wantEqual(t, r.Node.Value, "kept")
	wantEqual(t, r.Index, index)
}

func TestValuesAreExact(t *testing.T) {
	t.Parallel()
	c, ctx := connect(t, binaries.Start(t).URL), testContext(t)
	for _, value := range []string{"", "\xff\x00\xfe", strings.Repeat("\x80", 100_000)} {
		index := must(c.Set(ctx, "/d/k", value, nil)).Node.ModifiedIndex
		for r, err := range c.Watch(ctx, "/d/k", &client.WatchOptions{Since: index}) {
			wantEqual(t, must(r, err).Node.Value, value)
			break
		}
		wantEqual(t, must(c.Get(ctx, "/d/k", nil)).Node.Value, value)
		wantEqual(t, must(c.Get(ctx, "/d", nil)).Node.Nodes[0].Value, value)
	}
}

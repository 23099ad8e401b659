package client_test

import (
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

func TestUndo(t *testing.T) {
	t.Parallel()
	const dir, binary = "/a b?", "\xff\x00"
	c := connect(t, binaries.Start(t).URL)
	ctx := testContext(t)
	must(c.Set(ctx, dir+"/k", binary, nil))
	first := must(c.Set(ctx, dir+"/k", "bad", nil)).Index
	last := must(c.Set(ctx, dir+"/k", "worse", nil)).Index

	wantError(t, errorOf(c.Undo(ctx, dir, first, nil)), client.ErrCompareFailed)
	wantError(t, errorOf(c.Undo(ctx, "/other", first, nil)), client.ErrKeyNotFound)
	wantEqual(t, must(c.Undo(ctx, "/", first, &client.UndoOptions{SkipChanged: true})).Skipped, []string{dir + "/k"})
	wantEqual(t, must(c.Undo(ctx, dir, last, &client.UndoOptions{DryRun: true})).Batches, 0)
	wantEqual(t, must(c.Undo(ctx, dir, first, &client.UndoOptions{Through: last})).Changes[0].New.Value, binary)
}

func TestPutSettingsAndUndo(t *testing.T) {
	t.Parallel()
	const dir = "/a b?"
	c := connect(t, binaries.Start(t).URL)
	ctx := testContext(t)
	first := must(c.PutSettings(ctx, dir, map[string]any{"db": map[string]int{"pool": 9}}, nil))
	next := map[string]string{"k": "v"}
	wantEqual(t, must(c.PutSettings(ctx, dir, next, &client.PutSettingsOptions{DryRun: true})).View, first.View)
	guarded := &client.PutSettingsOptions{View: first.View, Prune: true}
	second := must(c.PutSettings(ctx, dir, next, guarded))
	wantEqual(t, must(c.Settings(ctx, dir, nil)).Values, next)
	wantError(t, errorOf(c.PutSettings(ctx, dir, next, guarded)), client.ErrCompareFailed)
	if _, err := c.PutSettings(ctx, dir, map[string]string{"k": "\xff"}, nil); err == nil {
		t.Error("a binary value was garbled")
	}
	must(c.Undo(ctx, dir, second.Index, nil))
	wantEqual(t, must(c.Settings(ctx, dir, nil)).Values, map[string]string{"db/pool": "9"})
	renaming := must(c.PutSettings(ctx, dir, map[string]int{"/api/": 1}, nil))
	wantEqual(t, renaming.Renamed, []client.RenamedSetting{{Name: "/api/", Key: dir + "/api"}})
	wantEqual(t, len(renaming.Warnings), 1)
}

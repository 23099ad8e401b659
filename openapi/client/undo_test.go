package client_test

import (
	"testing"

	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/witantest"
)

func TestUndo(t *testing.T) {
	t.Parallel()
	const dir, binary = "/a b?", "\xff\x00"
	c := connect(t, witantest.Start(t).URL)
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

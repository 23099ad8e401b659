package client_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/api"
)

// TestExtensions tests what witan adds to v2, through a gateway and with four groups.
func TestExtensions(t *testing.T) {
	t.Parallel()
	const binary = "\xff\x00needle"
	c, ctx := connect(t, binaries.StartGateway(t, binaries.Start(t, "--groups", "4")).URL), testContext(t)
	set := func(key, value string) client.Op { return client.Op{Op: client.OpSet, Key: key, Value: value} }
	filled := must(c.Batch(ctx, set("t/a/1 %+é", "needle"), set("t/a/b/2", binary), set("t/ab", "NEEDLE"), set("t/_h", "needle")))

	t.Run("failed batch", func(t *testing.T) {
		_, err := c.Batch(ctx, set("t/never", ""),
			client.Op{Op: client.OpCheck, Key: "t/a/b/2", PrevValue: new(binary)},
			client.Op{Op: client.OpCheck, Key: "t/ab", PrevValue: new("")})
		wantError(t, err, client.ErrCompareFailed)
		e, _ := errors.AsType[*client.Error](err)
		wantEqual(t, e.Op, new(2))
		wantError(t, errorOf(c.Get(ctx, "t/never", nil)), client.ErrKeyNotFound)
	})
	t.Run("pages of a deep tree", func(t *testing.T) {
		var want []string
		for depth := 1; depth <= 140; depth++ {
			dir := strings.Repeat("/deep", depth)
			if want = append(want, dir+"="); depth >= 128 { // a deeper key needs its directory
				must(c.Set(ctx, dir, "", &client.SetOptions{Dir: true}))
				must(c.Set(ctx, dir+"/_v", binary, nil))
				want = append(want, dir+"/_v="+binary)
			}
		}
		var got []string
		must(c.Walk(ctx, "deep", &client.GetOptions{Recursive: true, Hidden: true, Base64: true, Limit: 15}, func(n *client.Node) error {
			got = append(got, n.Key+"="+n.Value)
			return nil
		}))
		wantEqual(t, got, want)
		must(c.Delete(ctx, "deep", &client.DeleteOptions{Recursive: true}))
	})
	t.Run("pages show one index", func(t *testing.T) {
		for _, limit := range []int{1, 2, 3} {
			var keys []string
			for n, err := range c.List(ctx, "t", &client.GetOptions{Recursive: true, Limit: limit}) {
				keys = append(keys, must(n, err).Key)
				must(c.Set(ctx, "t/z", "", nil))
			}
			wantEqual(t, keys, []string{"/t/a", "/t/a/1 %+é", "/t/a/b", "/t/a/b/2", "/t/ab"})
			must(c.Delete(ctx, "t/z", nil))
		}
		wantEqual(t, must(c.Count(ctx, "t", &client.GetOptions{Recursive: true, Hidden: true})), 6)
	})
	t.Run("search", func(t *testing.T) {
		wantEqual(t, keysOf(c.Search(ctx, "needle", &client.SearchOptions{Limit: 1, IgnoreCase: true})), []string{"/t/a/1 %+é", "/t/a/b/2", "/t/ab"})
		wantEqual(t, keysOf(c.Search(ctx, "*/?h", &client.SearchOptions{Prefix: "t", In: "key", Glob: true, Hidden: true})), []string{"/t/_h"})
	})
	t.Run("events", func(t *testing.T) {
		run := must(c.Events(ctx, "t/a", filled.Events[0].Node.ModifiedIndex, nil))
		wantEqual(t, len(run.Events), 2)
		wantEqual(t, run.Events[1].Node.Value, binary)
		wantEqual(t, len(must(c.Events(ctx, "t/a", run.Index+1, &client.EventsOptions{Wait: time.Millisecond})).Events), 0)
	})
	t.Run("history", func(t *testing.T) {
		first := must(c.Set(ctx, "h", binary+"0", nil))
		ops := make([]client.Op, 1000) // with the first, more than a page
		for i := range ops {
			ops[i] = set("h", fmt.Sprint(binary, i+1))
		}
		must(c.Batch(ctx, ops...))
		version := len(ops)
		for e, err := range c.History(ctx, "h") {
			wantEqual(t, must(e, err).Node.Value, fmt.Sprint(binary, version))
			version--
		}
		wantEqual(t, version, -1)
		wantEqual(t, must(c.Get(ctx, "h", &client.GetOptions{AtIndex: first.Index, Base64: true})).Node.Value, binary+"0")
	})
	t.Run("raw values and ETags", func(t *testing.T) {
		must(c.API().SetKeyWithBodyWithResponse(ctx, "r/aw", &api.SetKeyParams{Raw: new(true)}, "image/png", strings.NewReader(binary)))
		resp := must(c.API().GetKey(ctx, "r/aw", &api.GetKeyParams{Raw: new(true)}))
		defer resp.Body.Close()
		wantEqual(t, string(must(io.ReadAll(resp.Body))), binary)
		again := must(c.API().GetKeyWithResponse(ctx, "r/aw", &api.GetKeyParams{IfNoneMatch: new(resp.Header.Get("ETag"))}))
		wantEqual(t, again.StatusCode(), http.StatusNotModified)
	})
}

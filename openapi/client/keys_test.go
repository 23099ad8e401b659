package client_test

import (
	"context"
	"errors"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
	"github.com/witan-kv/witan/openapi/client/api"
)

func connect(t *testing.T, endpoints ...string) *client.Client {
	c := must(client.New(client.Config{Endpoints: endpoints, Timeout: time.Minute}))
	t.Cleanup(c.Close)
	return c
}

// testContext ends a test that would otherwise wait for ever.
func testContext(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func errorOf[T any](_ T, err error) error { return err }

func wantError(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got error %v, want %v", got, want)
	}
}

func wantEqual[T any](t *testing.T, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("-want +got:\n%s", diff)
	}
}

// oddKeys maps keys as callers write them to keys as the server shows them.
var oddKeys = map[string]string{
	"odd/a/b":       "/odd/a/b",
	"/odd/leading":  "/odd/leading",
	"odd//double/":  "/odd/double",
	"odd/a b+c":     "/odd/a b+c",
	"odd/x?y#z":     "/odd/x?y#z",
	"odd/100%/%2F":  "/odd/100%/%2F",
	"odd/é/日本語":     "/odd/é/日本語",
	"odd:a&b=c;d\n": "/odd:a&b=c;d\n",
	"odd/.../..m":   "/odd/.../..m",
}

func TestV2(t *testing.T) {
	t.Parallel()
	member := binaries.Start(t, "--groups", "4")
	testV2(t, member)
	t.Run("stock generated client", func(t *testing.T) {
		// Not http.DefaultTransport: each httptest.Server of a parallel test closes its connections.
		own := api.WithHTTPClient(&http.Client{Transport: new(http.Transport)})
		testGenerated(t, must(api.NewClientWithResponses(member.URL, own)))
	})
	t.Run("generated calls with fail-over", func(t *testing.T) { testGenerated(t, connect(t, binaries.FreeAddr(t), member.URL).API()) })
}

func testGenerated(t *testing.T, calls *api.ClientWithResponses) {
	for key, shown := range oddKeys {
		value := t.Name() + key
		must(calls.SetKeyWithFormdataBodyWithResponse(t.Context(), key, nil, api.SetKeyFormdataRequestBody{Value: &value}))
		node := must(calls.GetKeyWithResponse(t.Context(), key, nil)).JSON200.Node
		wantEqual(t, []string{*node.Key, *node.Value}, []string{shown, value})
	}
	wantEqual(t, *must(calls.GetKeyWithResponse(t.Context(), "", nil)).JSON200.Node.Dir, true)
	wantEqual(t, must(calls.GetKeyWithResponse(t.Context(), "missing", nil)).JSON404.ErrorCode, 100)
}

// testV2 tests what every server of the v2 API can do.
func testV2(t *testing.T, member *binaries.Member) {
	c, ctx := connect(t, member.URL), testContext(t)
	t.Run("odd keys", func(t *testing.T) {
		for key, shown := range oddKeys {
			must(c.Set(ctx, key, key, nil))
			node := must(c.Get(ctx, key, nil)).Node
			wantEqual(t, []string{node.Key, node.Value}, []string{shown, key})
			wantEqual(t, must(c.Delete(ctx, key, nil)).PrevNode.Key, shown)
		}
		wantEqual(t, must(c.Get(ctx, "", nil)).Node.Dir, true)
		wantError(t, errorOf(c.Set(ctx, "", "v", nil)), client.ErrRootReadOnly)
	})
	t.Run("conditions", func(t *testing.T) {
		wantError(t, errorOf(c.Set(ctx, "c", "1", &client.SetOptions{PrevExist: new(true)})), client.ErrKeyNotFound)
		index := must(c.Set(ctx, "c", "1", nil)).Node.ModifiedIndex
		wantError(t, errorOf(c.Set(ctx, "c", "2", &client.SetOptions{PrevExist: new(false)})), client.ErrKeyExists)
		wantError(t, errorOf(c.Set(ctx, "c", "2", &client.SetOptions{PrevValue: "0"})), client.ErrCompareFailed)
		wantEqual(t, must(c.Set(ctx, "c", "", &client.SetOptions{PrevIndex: index})).Action, client.ActionCompareAndSwap)
		wantError(t, errorOf(c.Delete(ctx, "c", &client.DeleteOptions{PrevIndex: index})), client.ErrCompareFailed)
		wantError(t, errorOf(c.Delete(ctx, "c", &client.DeleteOptions{PrevValue: "1"})), client.ErrCompareFailed)
	})
	t.Run("TTL", func(t *testing.T) {
		wantEqual(t, must(c.Set(ctx, "t", "v", &client.SetOptions{TTL: time.Millisecond})).Node.Expiration != nil, true)
		wantEqual(t, must(c.Set(ctx, "t", "v", nil)).Node.Expiration, nil)
		node := must(c.Set(ctx, "t", "", &client.SetOptions{TTL: time.Hour, Refresh: true})).Node
		wantEqual(t, node.Value == "v" && node.TTL > 3000, true)
		wantError(t, errorOf(c.Set(ctx, "t", "v", &client.SetOptions{TTL: -time.Millisecond})), client.ErrInvalidTTL)
	})
	t.Run("directories", func(t *testing.T) {
		must(c.Set(ctx, "d", "", &client.SetOptions{Dir: true}))
		first, second := must(c.CreateInOrder(ctx, "d", "1", 0)), must(c.CreateInOrder(ctx, "d", "2", 0))
		wantEqual(t, keysOf(c.List(ctx, "d", nil)), []string{first.Node.Key, second.Node.Key})
		wantError(t, errorOf(c.Delete(ctx, "d", &client.DeleteOptions{Dir: true})), client.ErrDirNotEmpty)
		wantEqual(t, must(c.Delete(ctx, "d", &client.DeleteOptions{Recursive: true})).IsRemoval(), true)
	})
	t.Run("members", func(t *testing.T) {
		c := connect(t, binaries.FreeAddr(t), member.URL)
		wantError(t, c.Sync(ctx), nil)
		wantEqual(t, c.Endpoints(), []string{member.URL})
		leader := must(c.Leader(ctx))
		wantEqual(t, must(c.Members(ctx)), []client.Member{leader})
		e, _ := errors.AsType[*client.Error](errorOf(c.AddMember(ctx, leader.PeerURLs)))
		wantEqual(t, e.Status, http.StatusConflict)
		// etcd 3.4 answers a membership change, also a refused one, before its raft counts the entry as
		// applied, and drops a change that comes in between. A write is answered only after that moment.
		settle := func() { must(c.Set(ctx, "settled", "", nil)) }
		settle()
		wantEqual(t, c.RemoveMember(ctx, "123").Error(), "No such member: 123")
		settle()
		wantEqual(t, c.UpdateMember(ctx, "123", []string{"http://127.0.0.1:1"}).Error(), "No such member: 123")
	})
	t.Run("watch", func(t *testing.T) {
		next := watch(t, c, "w", &client.WatchOptions{Recursive: true, Snapshot: true})
		wantEqual(t, next().Event, client.Event{Action: client.ActionGet})
		set, removed := must(c.Set(ctx, "w/a", "1", nil)), must(c.Delete(ctx, "w/a", nil))
		wantEqual(t, next().Event, set.Event)
		wantEqual(t, next().Event, removed.Event)
	})
}

func keysOf(nodes func(func(*client.Node, error) bool)) (keys []string) {
	for n, err := range nodes {
		keys = append(keys, must(n, err).Key)
	}
	return keys
}

func TestDependencies(t *testing.T) {
	t.Parallel()
	out := must(exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}", "./recipe").Output())
	wantEqual(t, slices.Compact(slices.Sorted(strings.FieldsSeq(string(out)))),
		[]string{"github.com/apapsch/go-jsonmerge/v2", "github.com/google/uuid", "github.com/oapi-codegen/runtime"})
}

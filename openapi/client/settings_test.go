package client_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

func TestFollowSettings(t *testing.T) {
	t.Parallel()
	const dir = "/a b?%"
	member, ctx := binaries.Start(t), testContext(t)
	etcd := httptest.NewServer(http.NotFoundHandler())
	defer etcd.Close()
	wantError(t, errorOf(connect(t, etcd.URL).Settings(ctx, dir, nil)), client.ErrNoSettings)

	c, step := connect(t, member.URL), 0
	for s, err := range c.FollowSettings(ctx, dir, &client.SettingsOptions{Hidden: true, MaxStale: time.Minute}) {
		switch step++; step {
		case 1:
			wantEqual(t, must(s, err).Exists, false)
			must(c.Set(ctx, dir, "a value", nil))
		case 2:
			wantError(t, err, client.ErrNotDir)
			must(c.Delete(ctx, dir, nil))
			must(c.Set(ctx, dir+"/_d/k", "text", nil))
			must(c.Set(ctx, dir+"/\xff", "\xfe", nil))
		default:
			wantEqual(t, must(s, err).Values, map[string]string{"_d/k": "text", "\xff": "\xfe"})
			return
		}
	}
	t.Errorf("the loop ended after %d steps", step)
}

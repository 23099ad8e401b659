package client_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

// balancer is a proxy that passes every probe. Each watch gets the next script, and the last script repeats. A
// script is "cleared", "hang", or a body that stays open: "_" is a pause of 9 s, "." a heartbeat, and "!" the event.
type balancer struct {
	scripts []string
	watches atomic.Int32
}

func (b *balancer) RoundTrip(r *http.Request) (*http.Response, error) {
	resp := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: http.NoBody}
	if !r.URL.Query().Has("wait") {
		resp.Body = io.NopCloser(strings.NewReader(`{"members":[{"clientURLs":["http://own","http://shared"]},{"clientURLs":["http://shared"]}]}`))
		return resp, nil
	}
	script := b.scripts[min(int(b.watches.Add(1)), len(b.scripts))-1]
	switch script {
	case "hang":
		<-r.Context().Done()
		return nil, r.Context().Err()
	case "cleared":
		resp.StatusCode, resp.Body = http.StatusBadRequest, io.NopCloser(strings.NewReader(`{"errorCode":401,"message":"cleared"}`))
		return resp, nil
	}
	body, w := io.Pipe()
	context.AfterFunc(r.Context(), func() { w.CloseWithError(r.Context().Err()) })
	go func() {
		for _, step := range script {
			switch {
			case step == '_':
				time.Sleep(9 * time.Second)
			case step == '!':
				fmt.Fprintf(w, `{"action":"set","node":{"key":"/k","modifiedIndex":%s}}`+"\n", r.URL.Query().Get("waitIndex"))
			case r.URL.Query().Has("heartbeat"):
				fmt.Fprintln(w)
			}
		}
	}()
	resp.Body = body
	return resp, nil
}

func TestWatchDistrustsSilence(t *testing.T) {
	for name, tc := range map[string]struct {
		scripts []string
		seconds int // until the event
	}{
		"a frozen poll":                      {[]string{"", "!"}, 1},
		"a frozen stream":                    {[]string{"", "_.", "!"}, 25},
		"the frozen member again":            {[]string{"", "hang", "!"}, 4},
		"heartbeats keep a stream":           {[]string{"", "_._._._._!"}, 46},
		"etcd has no heartbeats":             {[]string{"", "", "", "!"}, 34},
		"a proxy buffers streams":            {[]string{"_____!", "", "", ""}, 45},
		"a cleared index keeps the request":  {[]string{"_____!", "cleared"}, 45},
		"an event overtakes the replacement": {[]string{"_!", "hang", "hang", "hang"}, 9},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b, start := &balancer{scripts: tc.scripts}, time.Now()
				r := watch(t, must(client.New(client.Config{Transport: b})), "k", &client.WatchOptions{Since: 7})()
				wantEqual(t, r.Node.ModifiedIndex, 7)
				wantEqual(t, int(time.Since(start).Seconds()), tc.seconds)
				wantEqual(t, int(b.watches.Load()), len(tc.scripts))
			})
		})
	}
}

func TestAwaitChangeEndsIfSilenceCannotBeChecked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := must(client.New(client.Config{Transport: &balancer{scripts: []string{"", "cleared"}}}))
		wantError(t, c.AwaitChange(testContext(t), "k", 6), nil)
	})
}

func TestWatchAtAMembersOwnURLStaysOneRequest(t *testing.T) {
	for endpoint, requests := range map[string]int32{"own": 1, "shared": 2} {
		synctest.Test(t, func(t *testing.T) {
			b := &balancer{scripts: []string{"__!", ""}}
			c := must(client.New(client.Config{Endpoints: []string{endpoint}, Transport: b}))
			wantError(t, c.AwaitChange(testContext(t), "k", 6), nil)
			wantEqual(t, b.watches.Load(), requests)
		})
	}
}

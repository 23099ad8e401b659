package client_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/witan-kv/witan/openapi/client"
)

// replayer responds to the first request with body, and to the second with the error 401 and the index that was asked for.
type replayer struct {
	body, nextCluster string
	asked             bool
}

func (p *replayer) RoundTrip(r *http.Request) (*http.Response, error) {
	body, cluster := "retry: 1000\nid: 6\n\n"+p.body, "a"
	if p.asked && p.nextCluster != "" {
		cluster, p.nextCluster = p.nextCluster, ""
	} else if p.asked {
		body = "event: cleared\n" + `data: {"errorCode":401,"message":"from ` + r.URL.Query().Get("waitIndex") + `"}` + "\n\n"
	}
	p.asked = true
	header := http.Header{"Content-Type": {"text/event-stream"}, "X-Etcd-Cluster-Id": {cluster}}
	return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(strings.NewReader(body))}, nil
}

func TestWatchResumesAfterCompleteMessages(t *testing.T) {
	const event = "id: 9\nevent: set\n" + `data: {"action":"set","node":{"key":"/k","modifiedIndex":9}}` + "\n\n"
	cases := map[replayer]string{
		{body: event}:                     "from 10",
		{body: ": heartbeat\nid: 50\n\n"}: "from 51",
		{body: "id: 50\r\n\r\n"}:          "from 51",
		{body: "id: 2\n\n"}:               "from 7",
		{body: "id: -1\n\n"}:              "from 7",
		{body: "id: 9\ndata: {\n\n"}:      "from 7",
		{nextCluster: "b"}:                "cluster was replaced",
	}
	for cut := range len(event) {
		cases[replayer{body: event[:cut]}] = "from 7"
	}
	synctest.Test(t, func(t *testing.T) {
		for member, want := range cases {
			c := must(client.New(client.Config{Transport: &member}))
			err := lastError(c.Watch(testContext(t), "k", &client.WatchOptions{Since: 7, Stream: true}))
			wantError(t, err, client.ErrHistoryCleared)
			if !strings.Contains(err.Error(), want) {
				t.Errorf("after %q: got %v, want %s", member.body, err, want)
			}
		}
	})
}

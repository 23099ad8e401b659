package nameserver

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

// roundTripper is an http.RoundTripper.
type roundTripper func(*http.Request) *http.Response

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r), nil }

func TestPollWaitsOnlyAfterAListing(t *testing.T) {
	const listing, waiting = `{"index":7,"view":"v-7"}`, "partial=true&timeout=30s&view=v-7&wait=true&waitIndex=8"
	steps := []struct {
		query            string
		status           int
		body             string
		failed, rejected bool
	}{
		{"", http.StatusOK, listing, false, false},
		{waiting, http.StatusServiceUnavailable, "", true, false},
		{"timeout=0&view=v-7&wait=true&waitIndex=8", http.StatusNotFound, "", true, false},
		{"", http.StatusOK, listing, false, false},
		{waiting, http.StatusOK, listing[:9], true, false},
		{"", http.StatusUnauthorized, "", true, true},
	}
	var i int
	source := NewPollSource(roundTripper(func(r *http.Request) *http.Response {
		query := strings.TrimSuffix("maxStale=0&"+steps[i].query, "&") // DNS has its own limit
		// Without Via, a member would show what the gateway's certificate may read.
		if r.URL.RawQuery != query || r.Header.Get("Via") == "" || r.Header.Get("Authorization") != "" {
			t.Errorf("step %d: %v with %v", i, r.URL, r.Header)
		}
		return &http.Response{StatusCode: steps[i].status, Body: io.NopCloser(strings.NewReader(steps[i].body))}
	}), "", "")
	for i = range steps {
		if _, err := source.Next(t.Context(), 0); (err != nil) != steps[i].failed || errors.Is(err, errRejected) != steps[i].rejected {
			t.Errorf("step %d: %v", i, err)
		}
	}
}

// A restored cluster can repeat indexes, if its clock is wrong.
func TestPollTakesNoChangesOfAnotherCluster(t *testing.T) {
	var cluster string
	source := NewPollSource(roundTripper(func(r *http.Request) *http.Response {
		body := fmt.Sprintf(`{"partial":%t}`, r.URL.Query().Has("partial"))
		return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"X-Etcd-Cluster-Id": {cluster}}, Body: io.NopCloser(strings.NewReader(body))}
	}), "", "")
	var got []string
	for _, cluster = range []string{"a", "a", "b", "b", "b"} {
		s, err := source.Next(t.Context(), 0)
		got = append(got, map[bool]string{false: "all", true: "partial"}[s.Partial])
		if err != nil {
			got[len(got)-1] = "error"
		}
	}
	if got := strings.Join(got, " "); got != "all partial error all partial" {
		t.Error(got)
	}
}

package render

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

func jobsFor(t *testing.T, space kvclient.Client, keys ...string) (jobs []*job) {
	for _, key := range keys {
		jobs = append(jobs, &job{source: newSource(space, t.Logf, "", key)})
	}
	return jobs
}

func TestGroupSeesABatchAsAWhole(t *testing.T) {
	config := client.Config{Endpoints: []string{binaries.Start(t, "--groups", "4").URL}, Timeout: time.Minute}
	writer, _ := client.New(config)
	config.Transport = batchBeforeRequest{writer}
	reader, _ := client.New(config)
	all, err := readAll(t.Context(), jobsFor(t, kvclient.V2(reader), "/tls/cert", "/a", "/tls/key"))
	if err != nil {
		t.Fatal(err)
	}
	cert, key := all[0].snapshot.values["/tls/cert"], all[2].snapshot.values["/tls/key"]
	if cert == "" || cert != key {
		t.Errorf("got %q and %q, want equal values", cert, key)
	}
}

// failingRoot is a cluster without keys, in which reading /bad fails.
type failingRoot struct {
	layoutOnly
	err error
}

func (f failingRoot) Walk(_ context.Context, root string, _ kvclient.WalkOptions, _ func(treefile.Node) error) (uint64, error) {
	if root == "/bad" {
		return 0, f.err
	}
	return 1, nil
}

func TestOnlyATransientFailureHoldsBackAGroup(t *testing.T) {
	outage := &client.Error{Status: http.StatusServiceUnavailable}
	if _, err := readAll(t.Context(), jobsFor(t, failingRoot{err: outage}, "/good", "/bad")); !errors.Is(err, outage) {
		t.Errorf("an outage gives %v", err)
	}
	replaced, cancel := context.WithCancel(t.Context()) // as by SIGHUP
	cancel()
	if _, err := readAll(replaced, jobsFor(t, failingRoot{err: replaced.Err()}, "/good", "/bad")); !errors.Is(err, context.Canceled) {
		t.Errorf("an interrupted read gives %v", err)
	}
	denial := &client.Error{Status: http.StatusUnauthorized}
	all, err := readAll(t.Context(), jobsFor(t, failingRoot{err: denial}, "/bad", "/good"))
	if err != nil || !errors.Is(all[0].err, denial) || all[1].err != nil {
		t.Errorf("a missing permission gives %v, %v", all, err)
	}
}

func TestGroupByReload(t *testing.T) {
	var jobs []*job
	for _, r := range [][2]string{
		{"/a", "reload"}, {"/b", ""}, {"/c", "reload"}, {"/d", ""},
		{"/e", "load {{.src}}"}, {"/f", "load {{.src}}"}, {"/g", "load /e"},
		{"/h h", "load {{.src}}"}, {"/i i", "load {{.src}}"},
	} {
		jobs = append(jobs, &job{resource: resource{Dest: r[0], Reload: r[1]}})
	}
	var got [][]string
	for _, group := range groupByReload(jobs) {
		var names []string
		for _, j := range group {
			names = append(names, j.name())
		}
		got = append(got, names)
	}
	if want := "[[/a /c] [/b] [/d] [/e /g] [/f] [/h h] [/i i]]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

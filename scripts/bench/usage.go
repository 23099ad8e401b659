package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"
)

// usageWorkloads returns the rows of --usage.
func usageWorkloads() []workload {
	top := func(name, label string, m measurement) workload {
		return workload{name: "top-" + name, label: label + " while top samples, {connections}", series: "top", prepare: fillBothAPIs, measure: underTop(m),
			parameters: parameters{members: 1, connections: usualConnections, callers: usualConnections, keys: 10_000, valueSize: storedSize},
			baseline:   &baseline{server: baselineName, label: "nobody looks", measure: m}}
	}
	du := func(api string, prepare preparation) workload {
		return workload{name: "du-" + api, label: api + ": du of {keys} of {size}", prepare: prepare, measure: measureDu(api),
			parameters: parameters{members: 1, keys: 1_000_000, valueSize: sizingValueSize}}
	}
	return append([]workload{
		top("v2-get", "v2: get", load(get(keyPath))), top("v3-get", "v3: get", loadV3(getV3(false))),
		top("v2-put", "v2: put", load(put(keyPath))), top("v3-put", "v3: put", loadV3(putV3(v3Keys))),
		du("v2", restoreWithHistory), du("v3", fillPods),
		changesWorkload("changes", "the first page of changes, after {keys} were edited", 100_000, 2),
		changesWorkload("changes-busy", "the same, behind {keys} that change all the time", 1000, 200),
	}, listingWorkloads()...)
}

// getJSON decodes the member's response to a GET, however long it takes.
func (t *target) getJSON(ctx context.Context, path string, into any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, t.Members[0].Client+path, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", path, resp.Status)
	}
	return json.NewDecoder(resp.Body).Decode(into)
}

// alongside repeats other while work runs. Both run at least once, and to their end.
func alongside(work, other func() error) error {
	done := make(chan error, 1)
	go func() { done <- work() }()
	for {
		if err := other(); err != nil || len(done) > 0 {
			return cmp.Or(<-done, err)
		}
	}
}

// underTop returns m while one sample of top follows the other, as on a terminal.
func underTop(m measurement) measurement {
	return func(ctx context.Context, t *target, u turn) (s sample, err error) {
		seen := 0
		err = alongside(func() (err error) {
			s, err = m(ctx, t, u)
			return err
		}, func() error {
			var traffic struct{ Members [1]struct{ Requests int } }
			err := t.getJSON(ctx, "/v2/traffic?duration=1s", &traffic)
			seen += traffic.Members[0].Requests
			return err
		})
		if err == nil && seen == 0 {
			err = errors.New("top has seen no request")
		}
		return s, err
	}
}

// restoreWithHistory stores the keys of v2, and overwrites a tenth of them, because du reads the history too.
func restoreWithHistory(ctx context.Context, t *target, p parameters) error {
	if _, err := measureRestore(ctx, t, turn{parameters: p}); err != nil {
		return err
	}
	t.keys, p.keys = 0, p.keys/10
	return fill(put(keyPath))(ctx, t, p)
}

// measureDu returns the measurement of du on all keys of an API.
func measureDu(api string) measurement {
	return besideWriter(api, func(ctx context.Context, t *target, u turn) error {
		var usage struct{ Total struct{ Keys int } }
		err := t.getJSON(ctx, "/"+api+"/usage", &usage)
		if err == nil && usage.Total.Keys < u.keys {
			err = fmt.Errorf("du counts %d of %d keys", usage.Total.Keys, u.keys)
		}
		return err
	})
}

// changesWorkload returns a row that lists the root after so many writes of each key that both the history and the
// lasting versions are full.
func changesWorkload(name, label string, keys, writes int) workload {
	prepare := func(ctx context.Context, t *target, p parameters) (err error) {
		for i := 0; i < writes && err == nil; i++ {
			t.keys = 0
			err = fill(requestTemplate{"PUT", keyPath, fmt.Sprint("value={v}", i)})(ctx, t, p)
		}
		return err
	}
	list := func(ctx context.Context, t *target, _ turn) error {
		var page struct{ Changes []struct{} }
		if err := t.getJSON(ctx, "/v2/changes/", &page); err != nil || len(page.Changes) > 0 {
			return err
		}
		return errors.New("no change is listed")
	}
	return workload{name: name, label: "v2: " + label, prepare: prepare, measure: besideWriter("v2", list),
		parameters: parameters{members: 1, keys: keys, valueSize: sizingValueSize}}
}

// besideWriter returns the measurement of one task of the member, beside a writer at everydayRate.
func besideWriter(api string, work func(context.Context, *target, turn) error) measurement {
	return func(ctx context.Context, t *target, u turn) (s sample, err error) {
		w, err := t.dialLoneWriter(ctx, api, 0, u)
		if err != nil {
			return s, err
		}
		defer w.close()
		if err := w.once(ctx); err != nil { // it connects
			return s, err
		}
		latency := newHistogram()
		err = alongside(func() (err error) {
			s.task, err = t.observeMember(func() error { return work(ctx, t, u) })
			return err
		}, func() error {
			sent := time.Now()
			err := w.once(ctx)
			latency.add(time.Since(sent))
			return cmp.Or(err, pause(ctx, time.Second/everydayRate))
		})
		s.P50, s.Slowest = microseconds(latency.quantile(0.5)), microseconds(latency.quantile(1))
		return s, err
	}
}

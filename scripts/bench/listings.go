package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/bits"
	"net/http"
	"net/url"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// instancesPerService is the size of each service, and the number of hosts.
const instancesPerService = 100

// listingWorkloads returns the rows of --usage that compare a derived list with the simplest one of the same data.
func listingWorkloads() []workload {
	changes := func(name, label string, v3, v2 call) workload {
		return workload{name: name, label: label + ", 50 rows after {keys}", series: "changes", prepare: fillScattered, measure: repeated(v3),
			parameters: parameters{members: 1, connections: 1, callers: usualConnections, keys: 100_000, valueSize: sizingValueSize},
			baseline:   &baseline{server: baselineName, label: "the same in v2", most: 2, prepare: fill(put(keyPath)), measure: repeated(v2)}}
	}
	services := func(name, label string, c call) workload {
		keys := send("GET", "/v2/keys/services?recursive=true", "tags")
		return workload{name: name, label: label + ", {keys} of instances", series: "services", prepare: registerFleet, measure: repeated(c),
			parameters: parameters{members: 1, keys: 10_000},
			baseline:   &baseline{server: baselineName, label: "a recursive GET of those keys", most: 4, measure: repeated(keys)}}
	}
	return []workload{
		changes("changes-v3", "GET /v3/changes", send("GET", "/v3/changes?limit=50", `"add"`), send("GET", "/v2/changes/?limit=50", `"add"`)),
		changes("changes-ctl", "witanctl v3 changes", witanctl("+ ", "v3", "changes"), witanctl("+ ", "changes")),
		services("services", "GET /v2/services", send("GET", "/v2/services", `"tags":["blue"`)),
		services("drain", "drain and undrain a host", drainAndUndrain),
	}
}

// call does one operation, and returns the CPU time of the program that it has run for that, if any.
type call func(context.Context, *target) (time.Duration, error)

// repeated returns the measurement of one call after the other. The cost includes that of the calls' programs.
func repeated(c call) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		var programs float64 // in µs for each call of the last run, which follows the warm-up
		s, err := t.measure(ctx, u, func(ctx context.Context, until time.Time) (*histogram, error) {
			latency := newHistogram()
			var total time.Duration
			for latency.TotalCount() == 0 || time.Now().Before(until) {
				began := time.Now()
				used, err := c(ctx, t)
				if err != nil {
					return nil, err
				}
				latency.add(time.Since(began))
				total += used
			}
			programs = microseconds(total) / float64(latency.TotalCount())
			return latency, nil
		})
		s.Cost += programs
		return s, err
	}
}

// send returns a request to the member, whose response must contain want.
func send(method, path, want string) call {
	return func(ctx context.Context, t *target) (time.Duration, error) {
		req, err := http.NewRequestWithContext(ctx, method, t.Members[0].Client+path, nil)
		if err != nil {
			return 0, err
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return 0, err
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		if err == nil && (resp.StatusCode != http.StatusOK || !bytes.Contains(body, []byte(want))) {
			err = fmt.Errorf("%s %s: %s: %.200s", method, path, resp.Status, body)
		}
		return 0, err
	}
}

// witanctl returns a run of the witanctl beside the member's binary, whose output must contain want.
func witanctl(want string, args ...string) call {
	return func(ctx context.Context, t *target) (time.Duration, error) {
		cmd := exec.CommandContext(ctx, filepath.Join(filepath.Dir(t.product.binary), "witanctl"), args...)
		cmd.Env = []string{"WITANCTL_ENDPOINTS=" + t.Members[0].Client}
		out, err := cmd.CombinedOutput()
		if err != nil {
			return 0, fmt.Errorf("witanctl %q: %w: %s", args, err, out)
		}
		if !bytes.Contains(out, []byte(want)) {
			return 0, fmt.Errorf("witanctl %q printed %.200q", args, out)
		}
		return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
	}
}

func drainAndUndrain(ctx context.Context, t *target) (time.Duration, error) {
	const path, want = "/v2/drains/10.0.0.1", `"weight":3`
	if _, err := send("PUT", path, want)(ctx, t); err != nil {
		return 0, err
	}
	return send("DELETE", path, want)(ctx, t)
}

// fillScattered puts v3's keys in no order. Otherwise the index of the history could skip most of it for any one key.
func fillScattered(ctx context.Context, t *target, p parameters) error {
	had := t.keys
	t.keys = max(had, p.keys)
	return t.forEach(p, had, p.keys, func(c *caller, n uint64) error {
		_, err := c.kv.Put(ctx, &pb.PutRequest{Key: v3Key(v3Keys, uint64(bits.Reverse32(uint32(n)))), Value: c.value()})
		return err
	})
}

// registerFleet registers instances with a weight, tags and metadata. Each host has one instance of each service.
func registerFleet(ctx context.Context, t *target, p parameters) error {
	cs, err := dialAll(ctx, t.addrs(), usualConnections)
	if err != nil {
		return err
	}
	defer cs.close()
	var last atomic.Uint64
	last.Store(uint64(t.keys))
	t.keys = max(t.keys, p.keys)
	next := countUp(&last, uint64(p.keys))
	return cs.each(ctx, func(c *client) error {
		for n, more := next(); more; n, more = next() {
			service, host := int(n-1)/instancesPerService, (n-1)%instancesPerService+1
			address := fmt.Sprintf("10.0.0.%d:%d", host, 1024+service)
			value := fmt.Sprintf(`{"address":%q,"weight":3,"tags":["blue","v2"],"meta":{"zone":"eu-1"}}`, address)
			put := requestTemplate{"PUT", "/services/" + serviceName(service) + "/" + address, "ttl=3600&value=" + url.QueryEscape(value)}
			if _, err := c.call(put.requestOn(c.conn, 0)); err != nil {
				return err
			}
		}
		return nil
	})
}

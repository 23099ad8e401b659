package main

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
)

const queuePath = "/queue"

// mostSingleJobs is how many jobs are sent as single requests; a million would take minutes. witan
// gets the rest in batches of batchJobs. etcd has no batches and gets no more.
const (
	mostSingleJobs   = 20_000
	batchJobs        = 250
	batchConnections = 4
)

// jobName finds the last parts of the keys of jobs in a response, with the slash before them.
var jobName = regexp.MustCompile(`/\d{20}`)

// passJobs adds and deletes jobs until p.jobs have gone through the queue. One job stays in it.
func passJobs(ctx context.Context, t *target, p parameters) error {
	cs, err := dialAll(ctx, t.addrs(), 16)
	if err != nil {
		return err
	}
	defer cs.close()
	if t.keys == 0 {
		if _, err := addJob(cs[0], p.valueSize); err != nil {
			return err
		}
		t.keys = 1
	}
	pass := func(cs clients, upTo, size int, step func(c *client, n int) error) error {
		left := upTo - t.jobs
		t.jobs = max(t.jobs, upTo)
		return cs.share(ctx, left, size, step)
	}
	err = pass(cs, min(p.jobs, mostSingleJobs), 1, func(c *client, _ int) error { return passJob(c, p.valueSize) })
	if err != nil || t.product.name == etcdName {
		return err
	}
	return pass(cs[:batchConnections], p.jobs, batchJobs, func(c *client, n int) error { return passBatch(c, n, p.valueSize) })
}

// share divides jobs among the connections. It calls step with a number of them, at most size.
func (cs clients) share(ctx context.Context, jobs, size int, step func(c *client, n int) error) error {
	var left atomic.Int64
	left.Store(int64(jobs))
	return cs.each(ctx, func(c *client) error {
		for {
			n := min(size, int(left.Add(int64(-size)))+size)
			if n <= 0 {
				return nil
			}
			if err := step(c, n); err != nil {
				return err
			}
		}
	})
}

// addJob sends a POST and returns the key of the job.
func addJob(c *client, valueSize int) (string, error) {
	body, err := c.call(requestTemplate{"POST", queuePath, "value={v}"}.requestOn(c.conn, valueSize))
	if err != nil {
		return "", err
	}
	name := jobName.Find(body)
	if name == nil {
		return "", fmt.Errorf("the response to a POST has no key: %s", body)
	}
	return queuePath + string(name), nil
}

// passJob adds a job and deletes it.
func passJob(c *client, valueSize int) error {
	key, err := addJob(c, valueSize)
	if err != nil {
		return err
	}
	_, err = c.call(requestTemplate{method: "DELETE", path: key}.requestOn(c.conn, 0))
	return err
}

// passBatch adds n jobs in one batch and deletes them in another.
func passBatch(c *client, n, valueSize int) error {
	names, err := addBatch(c, queuePath, n, valueSize)
	if err != nil {
		return err
	}
	_, err = sendBatch(c, opsOn(`"op":"delete"`, names, queuePath))
	return err
}

// addBatch adds n jobs to dir in one batch, and returns their matches of jobName.
func addBatch(c *client, dir string, n, valueSize int) ([]string, error) {
	add := `{"op":"createInOrder","key":"` + dir + `","value":"` + randomValue(valueSize) + `"}`
	body, err := sendBatch(c, slices.Repeat([]string{add}, n))
	if err != nil {
		return nil, err
	}
	names := jobName.FindAllString(string(body), -1)
	if len(names) != n {
		return nil, fmt.Errorf("the response to a batch of %d jobs has %d keys", n, len(names))
	}
	return names, nil
}

// opsOn returns an operation with the given JSON fields for each of the names in each of the directories.
func opsOn(fields string, names []string, dirs ...string) (ops []string) {
	for _, name := range names {
		for _, dir := range dirs {
			ops = append(ops, `{`+fields+`,"key":"`+dir+name+`"}`)
		}
	}
	return ops
}

func sendBatch(c *client, ops []string) ([]byte, error) {
	return c.call(request{bytes: encode(c.conn, "POST /v2/batch", "application/json", `{"ops":[`+strings.Join(ops, ",")+`]}`)})
}

package main

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
)

const queuePath = "/queue"

// mostSingleJobs is how many jobs are sent as single requests; a million would take minutes. witan
// gets the rest in batches of batchJobs. etcd has no batches and gets no more.
const (
	mostSingleJobs = 20_000
	batchJobs      = 250
)

// jobKey finds the keys of jobs in a response.
var jobKey = regexp.MustCompile(queuePath + `/\d{20}`)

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
	// pass calls step with the number of jobs to pass, at most size, until upTo have passed.
	pass := func(cs clients, upTo, size int, step func(c *client, n int) error) error {
		var left atomic.Int64
		left.Store(int64(upTo - t.jobs))
		t.jobs = max(t.jobs, upTo)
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
	err = pass(cs, min(p.jobs, mostSingleJobs), 1, func(c *client, _ int) error { return passJob(c, p.valueSize) })
	if err != nil || t.product.name == etcdName {
		return err
	}
	return pass(cs[:4], p.jobs, batchJobs, func(c *client, n int) error { return passBatch(c, n, p.valueSize) })
}

// addJob sends a POST and returns the key of the job.
func addJob(c *client, valueSize int) (string, error) {
	body, err := c.call(requestTemplate{"POST", queuePath, "value={v}"}.requestOn(c.conn, valueSize))
	if err != nil {
		return "", err
	}
	key := jobKey.Find(body)
	if key == nil {
		return "", fmt.Errorf("the response to a POST has no key: %s", body)
	}
	return string(key), nil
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
	send := func(ops string) ([]byte, error) {
		return c.call(request{bytes: encode(c.conn, "POST /v2/batch", "application/json", `{"ops":[`+ops[1:]+`]}`)})
	}
	add := `,{"op":"createInOrder","key":"` + queuePath + `","value":"` + randomValue(valueSize) + `"}`
	body, err := send(strings.Repeat(add, n))
	if err != nil {
		return err
	}
	keys := jobKey.FindAll(body, -1)
	if len(keys) != n {
		return fmt.Errorf("the response to a batch of %d jobs has %d keys", n, len(keys))
	}
	var deletes strings.Builder
	for _, key := range keys {
		fmt.Fprintf(&deletes, `,{"op":"delete","key":"%s"}`, key)
	}
	_, err = send(deletes.String())
	return err
}

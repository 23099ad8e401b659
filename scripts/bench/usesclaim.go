package main

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/scripts/internal/procstat"
)

// queueDir has the keys of the shared queue.
const queueDir = coord.QueuesDir + "/" + sharedName

// claimsInARow is how many claims lie between two readings of the CPU time.
const claimsInARow = 50

// jobCounts is what a member says about a queue.
type jobCounts struct{ Ready, Claimed, Delayed int }

func restoreWaitingJobs(ctx context.Context, t *target, p parameters) error {
	return t.restoreJobs(ctx, p, "/jobs", jobCounts{Ready: p.jobs}, func(id string) string { return id })
}

func restoreDelayedJobs(ctx context.Context, t *target, p parameters) error {
	due := time.Now().Add(24 * time.Hour)
	return t.restoreJobs(ctx, p, "/delayed", jobCounts{Delayed: p.jobs}, func(id string) string {
		due = due.Add(time.Millisecond)
		return coord.DelayedName(due, 0, id)
	})
}

// restoreJobs restores a store with p.jobs keys in a directory of the queue, and checks that they count as jobs.
func (t *target) restoreJobs(ctx context.Context, p parameters, dir string, want jobCounts, nameOf func(id string) string) error {
	dirs := []string{coord.QueuesDir, queueDir, queueDir + dir}
	_, err := t.restore(ctx, contents{nodes: len(dirs) + p.jobs, valueSize: p.valueSize, each: func(add func(key string, dir bool)) {
		for _, key := range dirs {
			add(key, true)
		}
		for i := range p.jobs {
			add(queueDir+dir+"/"+nameOf(coord.ID(uint64(len(dirs)+1+i))), false)
		}
	}})
	if err != nil {
		return err
	}
	return t.expectJobs(ctx, want)
}

// expectJobs returns an error unless the queue has the given counts. Counting reads the keys, so it
// stops at a few: a full count would fill the caches.
func (t *target) expectJobs(ctx context.Context, want jobCounts) error {
	const most = 100
	c, err := dial(ctx, t.addrs()[0])
	if err != nil {
		return err
	}
	defer clients{c}.close()
	body, err := c.call(c.request(fmt.Sprint("GET /v2/queues/", sharedName, "?maxCount=", most), ""))
	if err != nil {
		return err
	}
	var got jobCounts
	want.Ready, want.Delayed = min(want.Ready, most), min(want.Delayed, most)
	if err := json.Unmarshal(body, &got); err != nil || got == want {
		return err
	}
	return fmt.Errorf("the queue has %+v, and should have %+v", got, want)
}

// finishJobs passes p.jobs jobs through the queue in batches. They create and delete the three keys that
// a job has in its life.
func finishJobs(ctx context.Context, t *target, p parameters) error {
	cs, err := dialAll(ctx, t.addrs(), batchConnections)
	if err != nil {
		return err
	}
	defer cs.close()
	err = cs.share(ctx, p.jobs, batchJobs, func(c *client, n int) error {
		names, err := addBatch(c, queueDir+"/jobs", n, p.valueSize)
		if err != nil {
			return err
		}
		const claims, tries = queueDir + "/claims", queueDir + "/tries"
		if _, err := sendBatch(c, opsOn(`"op":"set","value":"1"`, names, claims, tries)); err != nil {
			return err
		}
		_, err = sendBatch(c, opsOn(`"op":"delete"`, names, claims, queueDir+"/jobs", tries))
		return err
	})
	if err != nil {
		return err
	}
	return t.expectJobs(ctx, jobCounts{})
}

// measureClaims measures claims on one connection. It adds some jobs, claims as many and finishes them,
// so the queue keeps its length. All figures count only the time of the claims.
func measureClaims(ctx context.Context, t *target, u turn) (sample, error) {
	c, err := dial(ctx, t.addrs()[0])
	if err != nil {
		return sample{}, err
	}
	defer clients{c}.close()
	var claims claimTimes
	s, err := t.measure(ctx, u, func(ctx context.Context, until time.Time) (*histogram, error) {
		claims = claimTimes{latency: newHistogram()}
		_, err := clients{c}.repeat(ctx, until, func(c *client) error { return claims.add(t, c, u.valueSize) })
		return claims.latency, err
	})
	if err != nil {
		return sample{}, err
	}
	n := float64(claims.latency.TotalCount())
	s.Cost, s.Rate = microseconds(claims.cpu)/n, n/claims.elapsed.Seconds()
	s.Busiest = s.Cost
	return s, nil
}

// claimTimes is what the claims of a round have taken.
type claimTimes struct {
	latency      *histogram
	elapsed, cpu time.Duration
}

// add passes claimsInARow jobs through the queue.
func (m *claimTimes) add(t *target, c *client, valueSize int) error {
	if _, err := addBatch(c, queueDir+"/jobs", claimsInARow, valueSize); err != nil {
		return err
	}
	before, err := total(t.cluster, procstat.CPU)
	if err != nil {
		return err
	}
	var ids [claimsInARow]string
	for i := range ids {
		sent := time.Now()
		if ids[i], err = c.post(claimRoute+waitQuery, ""); err != nil {
			return err
		}
		took := time.Since(sent)
		m.latency.add(took)
		m.elapsed += took
	}
	after, err := total(t.cluster, procstat.CPU)
	m.cpu += after - before
	for i := 0; i < len(ids) && err == nil; i++ {
		err = c.end(claimRoute, ids[i])
	}
	return err
}

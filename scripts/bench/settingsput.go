package main

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"
)

// settingsPutWorkloads returns the rows that compare a PUT of settings with what a client would do without it: read
// the directory, and send a batch that sets the changed keys and checks the others.
func settingsPutWorkloads() []workload {
	row := func(name, what string, changed int) workload {
		return workload{
			name: name, label: "PUT of settings, {keys} of {size}, " + what + ", {connections}",
			parameters: parameters{members: 1, connections: 8, keys: 100, valueSize: 64},
			measure:    deploying(changed, deployment.put),
			baseline:   &baseline{server: baselineName, label: "a GET and a batch", most: 2, measure: deploying(changed, deployment.getAndBatch)},
		}
	}
	return []workload{row("settings-put", "all changed", math.MaxInt), row("settings-put-one", "one changed", 1)}
}

// deployment is a document for the directory of one connection. Its first keys get a new value each time.
type deployment struct {
	keys, changed int
	constant      string // the value of the others
}

func deploying(changed int, deploy func(deployment, *client) error) measurement {
	return func(ctx context.Context, t *target, u turn) (sample, error) {
		cs, err := dialAll(ctx, t.addrs(), u.connections)
		if err != nil {
			return sample{}, err
		}
		defer cs.close()
		d := deployment{keys: u.keys, changed: changed, constant: randomValue(u.valueSize)}
		if err := cs.each(ctx, d.put); err != nil {
			return sample{}, err
		}
		return t.measure(ctx, u, func(ctx context.Context, until time.Time) (*histogram, error) {
			return cs.repeat(ctx, until, func(c *client) error { return deploy(d, c) })
		})
	}
}

func settingsDirOf(c *client) string { return "/settings-" + portOf(c.conn) }

func (d deployment) put(c *client) error {
	fields := make([]string, d.keys)
	for i := range fields {
		value := d.constant
		if i < d.changed {
			value = randomValue(len(value))
		}
		fields[i] = fmt.Sprintf(`"key-%d":"%s"`, i, value)
	}
	_, err := c.call(c.request("PUT /v2/settings"+settingsDirOf(c), "{"+strings.Join(fields, ",")+"}"))
	return err
}

func (d deployment) getAndBatch(c *client) error {
	dir := settingsDirOf(c)
	if _, err := c.call(c.request("GET /v2/settings"+dir, "")); err != nil {
		return err
	}
	ops := make([]string, d.keys)
	for i := range ops {
		if i < d.changed {
			ops[i] = fmt.Sprintf(`{"op":"set","key":"%s/key-%d","value":"%s"}`, dir, i, randomValue(len(d.constant)))
		} else {
			ops[i] = fmt.Sprintf(`{"op":"check","key":"%s/key-%d","prevValue":"%s"}`, dir, i, d.constant)
		}
	}
	_, err := c.call(c.request("POST /v2/batch", `{"ops":[`+strings.Join(ops, ",")+"]}"))
	return err
}

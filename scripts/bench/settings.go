package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"
)

// settingsWorkloads returns the rows of many programs that follow one directory.
func settingsWorkloads() []workload {
	return []workload{{
		name: "settings", label: "from a write until all of {waiters} have the settings, {keys} of {size}",
		parameters: parameters{members: 1, watchers: 10_000, keys: 100, valueSize: 64},
		prepare:    fill(put(listPath + "/key-{n}")), measure: measureSettings, unit: inSeconds,
	}, {
		name: "settings-memory", label: "memory of one of {waiters} for settings",
		parameters: parameters{members: 1, watchers: 10_000, keys: 100, valueSize: 64},
		prepare:    fill(put(listPath + "/key-{n}")), measure: measureSettingsMemory, once: true, unit: inBytes,
	}}
}

const readSettings = "GET /v2/settings" + listPath

// pollSettings begins to wait for settings that differ from the last response.
func pollSettings(c *client, last []byte) error {
	view, _, _ := bytes.Cut(bytes.TrimPrefix(last, []byte(`{"view":"`)), []byte(`"`))
	_, err := c.conn.Write(c.request(readSettings+"?wait=true&timeout=5m&view="+string(view), "").bytes)
	return err
}

// followSettings makes each client read the settings, and wait for a change.
func followSettings(waiters []*client) error {
	for _, c := range waiters {
		body, err := c.call(c.request(readSettings, ""))
		if err == nil {
			err = pollSettings(c, body)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func measureSettingsMemory(ctx context.Context, t *target, u turn) (sample, error) {
	before, err := measureMemory(ctx, t, u)
	if err != nil {
		return sample{}, err
	}
	waiters, err := dialAll(ctx, t.addrs(), u.watchers)
	if err != nil {
		return sample{}, err
	}
	defer waiters.close()
	if err := errors.Join(followSettings(waiters), pause(ctx, 2*u.duration)); err != nil {
		return sample{}, err
	}
	after, err := measureMemory(ctx, t, u)
	return sample{Cost: (after.Cost - before.Cost) / float64(u.watchers)}, err
}

// measureSettings measures the time from sending a write until the last waiter has read the directory with that
// value. As in a real loop, each waiter asks again at once, which competes with the responses to the others.
func measureSettings(ctx context.Context, t *target, u turn) (sample, error) {
	all, err := dialAll(ctx, t.addrs(), 1+u.watchers)
	if err != nil {
		return sample{}, err
	}
	defer all.close()
	writer, waiters := all[0], all[1:]
	if err := followSettings(waiters); err != nil {
		return sample{}, err
	}
	// After two seconds, a member of 0.8.0 begins to watch the connection of a waiting request. Ending that is part of the cost.
	if err := errors.Join(pause(ctx, 2*u.duration), t.settle(ctx)); err != nil {
		return sample{}, err
	}
	value, sent := randomValue(u.valueSize), time.Now()
	if _, err := writer.call(writer.request(fmt.Sprintf("PUT /v2/keys%s/key-%0*d?value=%s", listPath, numberDigits, 1, value), "")); err != nil {
		return sample{}, err
	}
	err = waiters.each(ctx, func(c *client) error {
		if err := c.conn.SetDeadline(sent.Add(requestTimeout)); err != nil {
			return err
		}
		body, err := c.receive(request{bytes: []byte(readSettings)})
		if err != nil {
			return err
		}
		if !bytes.Contains(body, []byte(value)) {
			return fmt.Errorf("a waiter got settings without the change: %.200s", body)
		}
		return pollSettings(c, body)
	})
	return sample{Cost: time.Since(sent).Seconds()}, err
}

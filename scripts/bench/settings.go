package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"
)

// settingsWorkloads returns the row of many programs that follow one directory.
func settingsWorkloads() []workload {
	return []workload{{
		name: "settings", label: "from a write until all of {waiters} have the settings, {keys} of {size}",
		parameters: parameters{members: 1, watchers: 10_000, keys: 100, valueSize: 64},
		prepare:    fill(put(listPath + "/key-{n}")), measure: measureSettings, unit: inSeconds,
	}}
}

// measureSettings measures the time from sending a write until the last waiter has read the directory with that
// value. As in a real loop, each waiter asks again at once, which competes with the responses to the others.
func measureSettings(ctx context.Context, t *target, u turn) (sample, error) {
	const read = "GET /v2/settings" + listPath
	all, err := dialAll(ctx, t.addrs(), 1+u.watchers)
	if err != nil {
		return sample{}, err
	}
	defer all.close()
	writer, waiters := all[0], all[1:]
	poll := func(c *client, last []byte) error {
		view, _, _ := bytes.Cut(bytes.TrimPrefix(last, []byte(`{"view":"`)), []byte(`"`))
		_, err := c.conn.Write(c.request(read+"?wait=true&timeout=5m&view="+string(view), "").bytes)
		return err
	}
	for _, c := range waiters {
		body, err := c.call(c.request(read, ""))
		if err == nil {
			err = poll(c, body)
		}
		if err != nil {
			return sample{}, err
		}
	}
	// After two seconds, a member begins to watch the connection of a waiting request. Ending that is part of the cost.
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
		body, err := c.receive(request{bytes: []byte(read)})
		if err != nil {
			return err
		}
		if !bytes.Contains(body, []byte(value)) {
			return fmt.Errorf("a waiter got settings without the change: %.200s", body)
		}
		return poll(c, body)
	})
	return sample{Cost: time.Since(sent).Seconds()}, err
}

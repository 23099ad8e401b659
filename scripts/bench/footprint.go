package main

import (
	"context"
	"time"
)

// idleSample is the resource usage of a new cluster without requests.
type idleSample struct {
	sampleID
	CPU    float64 `json:"cpu"` // of all members, share of one core
	Memory memory  `json:"memory"`
}

// idleTime is the length of one round of the idle measurement.
const idleTime = 4 * time.Second

// runIdle measures servers that get no requests.
func (s *session) runIdle(ctx context.Context) error {
	return s.withTargets(ctx, s.products, s.base(), func(targets []*target) error {
		if err := pause(ctx, settleTime); err != nil {
			return err
		}
		rounds := s.timing(false).rounds
		for round := range rounds {
			s.logf("%s, round %d of %d", idleName, round+1, rounds)
			if err := s.measureIdle(ctx, targets, round); err != nil {
				return err
			}
		}
		return nil
	})
}

func (s *session) measureIdle(ctx context.Context, targets []*target, round int) (err error) {
	before := make([]time.Duration, len(targets))
	for i, t := range targets {
		if before[i], err = t.cpu(); err != nil {
			return err
		}
	}
	if err := pause(ctx, idleTime); err != nil {
		return err
	}
	for i, t := range targets {
		after, err := t.cpu()
		if err != nil {
			return err
		}
		sample := idleSample{sampleID: sampleID{t.product.name, round}, CPU: (after - before[i]).Seconds() / idleTime.Seconds()}
		if sample.Memory, err = t.memory(); err != nil {
			return err
		}
		if err := record(s, &s.found.idle, "idle", sample); err != nil {
			return err
		}
	}
	return nil
}

// fullSample is the memory of a cluster that holds many keys.
type fullSample struct {
	sampleID
	Keys      int    `json:"keys"`
	ValueSize int    `json:"value_size"`
	Memory    memory `json:"memory"` // right after the writes
	Rested    memory `json:"rested"` // after restTime
}

// A server with at least restMinKeys keys is measured again after restTime, so that it can release
// memory.
const (
	restTime    = 30 * time.Second
	restMinKeys = 100_000
)

// measureMemory records the memory of t, which has just been filled.
func (s *session) measureMemory(ctx context.Context, t *target, keys int) (err error) {
	sample := fullSample{sampleID: sampleID{Server: t.product.name}, Keys: keys, ValueSize: t.setup.ValueSize}
	if err := pause(ctx, settleTime); err != nil {
		return err
	}
	if sample.Memory, err = t.memory(); err != nil {
		return err
	}
	sample.Rested = sample.Memory
	if keys >= restMinKeys {
		if err := pause(ctx, restTime); err != nil {
			return err
		}
		if sample.Rested, err = t.memory(); err != nil {
			return err
		}
	}
	return record(s, &s.found.full, "full", sample)
}

package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
)

// scaleSample is the cost of one kind of read at one size.
type scaleSample struct {
	Kind string `json:"kind"`
	Size int    `json:"size"` // keys or levels, depending on Kind
	sampleID
	Rate  float64 `json:"rate"` // requests per second
	costs         // for each request
}

// The kinds of reads.
const (
	readAmong = "GET of one key, by the number of keys"
	readDeep  = "GET of a key, by its depth"
	readWide  = "GET of a key, by the size of its directory"
	readList  = "Listing of a directory, by its size"
)

func scaleKinds() []string { return []string{readAmong, readWide, readDeep, readList} }

// Parameters of the trees that do not depend on --scale-keys.
const (
	scaleValueSize = 100 // bytes
	wideKeys       = 100_000
	deepLevels     = 20
)

func listSizes() []int { return []int{10, 100, 1000, 10_000} }

// tree describes a set of keys and how to read them.
type tree struct {
	kind        string
	size, keys  int
	write, read string // paths
}

// trees returns the trees that share one cluster.
func trees() []tree {
	wide, deep := "/wide/key-{n}", strings.Repeat("/deep", deepLevels-1)+"/key-{n}"
	list := []tree{
		{readWide, wideKeys, wideKeys, wide, wide},
		{readDeep, deepLevels, presetKeys, deep, deep},
	}
	for _, n := range listSizes() {
		dir := fmt.Sprintf("/list-%d", n)
		list = append(list, tree{readList, n, n, dir + "/key-{n}", dir})
	}
	return list
}

// scaleCase is one tree in one target.
type scaleCase struct {
	*target
	tree
}

// runScale measures the cost of reads in trees of growing size. Cases that are compared with each
// other run in the same rounds.
func (s *session) runScale(ctx context.Context) error {
	u := s.base()
	u.ValueSize = scaleValueSize
	err := s.withTargets(ctx, s.stores(), u, func(targets []*target) error {
		var list []scaleCase
		for _, tr := range trees() {
			for _, t := range targets {
				write := requestTemplate{method: "PUT", path: tr.write, form: "value={v}"}
				if err := t.fillWith(ctx, write, new(atomic.Uint64), uint64(tr.keys)); err != nil {
					return err
				}
				list = append(list, scaleCase{t, tr})
			}
		}
		return s.runScaleCases(ctx, list)
	})
	if err != nil {
		return err
	}
	return s.runKeyCounts(ctx, u)
}

// runKeyCounts measures clusters that differ in how many keys they have.
func (s *session) runKeyCounts(ctx context.Context, u setup) (err error) {
	var list []scaleCase
	defer func() {
		for _, r := range list {
			err = errors.Join(err, r.remove())
		}
	}()
	for _, keys := range s.scaleKeys {
		for _, p := range s.stores() {
			if !s.canFill(p, keys) {
				continue
			}
			s.logf("%s: %s is filled with %d keys", scaleName, p.name, keys)
			c, err := startReady(ctx, p, u, s.dir)
			if err != nil {
				return err
			}
			r := scaleCase{&target{cluster: c}, tree{kind: readAmong, size: keys, keys: keys, read: keyPath}}
			list = append(list, r)
			if err := r.fill(ctx, uint64(keys)); err != nil {
				return err
			}
			if err := s.measureMemory(ctx, r.target, keys); err != nil {
				return err
			}
		}
	}
	return s.runScaleCases(ctx, list)
}

func (s *session) runScaleCases(ctx context.Context, list []scaleCase) error {
	p := s.timing(false)
	return alternate(s, scaleName, p.rounds, list, func(r scaleCase, round int) error {
		sample, err := r.measure(ctx, p, round)
		if err != nil {
			return err
		}
		return record(s, &s.found.scales, "scale", sample)
	})
}

// measure runs one round of the case.
func (r scaleCase) measure(ctx context.Context, p timing, round int) (sample scaleSample, err error) {
	cs, err := dialAll(ctx, r.addrs(), usualConnections)
	if err != nil {
		return sample, err
	}
	defer cs.close()
	cs.prepare([]requestTemplate{{method: "GET", path: r.read}}, true, 0, func(i int) picker {
		return anyOf(uint64(r.keys), uint64(round)<<32|uint64(i))
	})
	out, used, err := r.drive(ctx, cs, p)
	if err == nil && out.refused > 0 {
		err = fmt.Errorf("%d reads were answered with status %d", out.refused, out.refusedStatus)
	}
	return scaleSample{
		Kind: r.kind, Size: r.size, sampleID: sampleID{r.product.name, round},
		Rate:  float64(out.latency.total) / out.elapsed.Seconds(),
		costs: used.costs(out.latency.total, out.elapsed),
	}, err
}

package services

import (
	"context"
	"maps"
	"strings"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// This file keeps the weights that a drained host holds back (internal/service/DESIGN.md, "Drained hosts").

// manyWeights is the size from which a record forgets the instances that are gone. Containers have random IDs.
const manyWeights = 500

var drainedDir = root.Child(service.DrainedName)

// hostDrain is the service.DrainRecord of a host while a write is planned.
type hostDrain struct {
	service.DrainRecord
	node *store.Node // nil if the host is not drained
}

// readDrain reads the member's own copy. The result of ops makes up for that.
func (s *Server) readDrain(ctx context.Context, host string) (*hostDrain, error) {
	d := &hostDrain{DrainRecord: service.ParseDrainRecord(host, "")}
	if host == "" {
		return d, nil
	}
	n, err := s.node(ctx, drainedDir.Child(host))
	if n == nil {
		return d, err
	}
	d.node, d.DrainRecord = n, service.ParseDrainRecord(host, n.Value)
	if len(d.Weights) >= manyWeights {
		maps.DeleteFunc(d.Weights, func(name string, _ int) bool { return s.isGone(ctx, keyOfWeight(name)) })
	}
	return d, nil
}

func (s *Server) isGone(ctx context.Context, instance store.Key) bool {
	for _, key := range []store.Key{instance, downKey(instance)} {
		if n, err := s.node(ctx, key); n != nil || err != nil {
			return false
		}
	}
	return true
}

func weightName(instance store.Key) string { return strings.TrimPrefix(instance.String(), v3Root) }

func keyOfWeight(name string) store.Key { return store.ParseKey(v3Root + name) }

// hold returns the weight that an instance on this host gets in place of weight, and keeps that for the drain's end.
func (d *hostDrain) hold(instance store.Key, weight int) int {
	if d.node == nil {
		return weight
	}
	d.Weights[weightName(instance)] = weight
	return 0
}

// release forgets an instance, and returns the weight that was held back for it.
func (d *hostDrain) release(instance store.Key) (weight int, held bool) {
	weight, held = d.Weights[weightName(instance)]
	delete(d.Weights, weightName(instance))
	return weight, held
}

// ops returns what a batch needs so that it stores the weights, and fails if a drain has begun or ended since the read.
func (d *hostDrain) ops() []store.Command {
	if d.Host == "" {
		return nil
	}
	key, value := drainedDir.Child(d.Host), jsonText(d.DrainRecord)
	if d.node == nil || d.node.Value == value {
		return []store.Command{unchanged(key, d.node)}
	}
	return []store.Command{replace(key, value, d.node)}
}

// move has the drains of the host that an instance was on, and of the one that it will be on. They are usually the same.
type move struct{ from, to *hostDrain }

func (s *Server) readMove(ctx context.Context, from, to string) (m move, err error) {
	m.from, err = s.readDrain(ctx, from)
	m.to = m.from
	if err == nil && to != from {
		m.to, err = s.readDrain(ctx, to)
	}
	return m, err
}

func (m move) ops() []store.Command {
	if m.from == m.to {
		return m.to.ops()
	}
	return append(m.from.ops(), m.to.ops()...)
}

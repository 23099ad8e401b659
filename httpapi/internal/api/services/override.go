package services

import (
	"context"
	"net/url"
	"strconv"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// This file remembers which weights an operator has set (internal/service/DESIGN.md, "Overrides").
//
// When a program restarts on a drained host, its registration may differ from the weight that is held back for two
// reasons: an operator has changed the weight, or the program has. The instance's value does not tell which.

// overrideFor bounds the life of an override whose instance never deregisters.
const overrideFor = 365 * 24 * time.Hour

var overridesDir = root.Child(service.OverridesName)

// override is the weight that an operator has last given an instance.
type override struct {
	weight int
	node   *store.Node // nil if there is none
}

func overrideKey(instance store.Key) store.Key {
	return overridesDir.Child(url.PathEscape(weightName(instance)))
}

// readOverride reads the member's own copy. Few instances have an override, so only those pay for a quorum read.
func (s *Server) readOverride(ctx context.Context, instance store.Key) (override, error) {
	n, err := s.node(ctx, overrideKey(instance))
	if n != nil {
		n, err = nodeIn(s.source.Get(ctx, cluster.Read{Key: n.Key, Quorum: true}))
	}
	if n == nil {
		return override{}, err
	}
	weight, invalid := strconv.Atoi(n.Value)
	if invalid != nil || weight < 0 || weight > service.MaxWeight {
		return override{}, nil
	}
	return override{weight, n}, nil
}

func setOverride(instance store.Key, weight int) store.Command {
	return store.Command{Op: store.OpSet, Key: overrideKey(instance), Value: strconv.Itoa(weight), HasTTL: true, TTL: coord.Seconds(overrideFor)}
}

// is reports whether an operator has set this weight.
func (o override) is(weight int) bool { return o.node != nil && o.weight == weight }

// removal returns the ops that end the override, if there is one.
func (o override) removal() []store.Command {
	if o.node == nil {
		return nil
	}
	return []store.Command{remove(o.node)}
}

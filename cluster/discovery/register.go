package discovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/util/ctxtime"
)

// ErrFull means that all members of the cluster have registered, and the caller is not one of them.
var ErrFull = errors.New("discovery: cluster is full")

// maxSize is the largest cluster size that is accepted.
const maxSize = 100

// idlePause follows a watch that ended without a new registration. It prevents a busy loop.
const idlePause = time.Second

// Join registers a member with a discovery service, and waits until all members have registered or
// ctx ends. It returns them in the order of registration, or ErrFull. The service's URL is the
// cluster token.
//
// A member may register again with the same name and peer URLs, for example after a crash or a lost
// response. etcd fails with "duplicate id" then, which makes the token useless. If the member has
// run since and has lost its data, the other members reject it later (docs/internals/design.md §7).
func Join(ctx context.Context, s Service, self cluster.Peer) ([]cluster.Peer, error) {
	c, err := newClient(s)
	if err != nil {
		return nil, err
	}
	defer c.close()
	id := strconv.FormatUint(cluster.MemberID(self.URLs, s.URL), 16)
	if _, err := c.readRegistry(ctx, id); err != nil { // full: do not even register
		return nil, err
	}
	if err := c.register(ctx, id, formatPeer(self)); err != nil {
		return nil, err
	}
	return c.awaitMembers(ctx, id)
}

// Registered waits until all members have registered, and returns them. It does not register the
// caller.
func Registered(ctx context.Context, s Service) ([]cluster.Peer, error) {
	c, err := newClient(s)
	if err != nil {
		return nil, err
	}
	defer c.close()
	return c.awaitMembers(ctx, "")
}

// registry is the state of a cluster's directory on the service.
type registry struct {
	size  int    // expected number of members
	index uint64 // X-Etcd-Index of the listing
	nodes []node // the registrations that count, at most size, in their order
}

// readRegistry lists the registrations. It returns ErrFull if they are complete without the given
// id, unless that id is empty.
func (c *client) readRegistry(ctx context.Context, id string) (registry, error) {
	size, err := c.size(ctx)
	if err != nil {
		return registry{}, err
	}
	resp, err := c.do(ctx, request{method: http.MethodGet})
	if err != nil {
		return registry{}, err
	}
	if resp.node == nil {
		return registry{}, fmt.Errorf("discovery: token not found: %s says %d %s; ask for a new discovery URL", c.base.Redacted(), resp.code, resp.text)
	}
	nodes := slices.DeleteFunc(resp.node.Nodes, func(n node) bool { return path.Base(n.Key) == "_config" })
	slices.SortFunc(nodes, func(a, b node) int { return cmp.Compare(a.CreatedIndex, b.CreatedIndex) })
	nodes = nodes[:min(size, len(nodes))]
	known := slices.ContainsFunc(nodes, func(n node) bool { return path.Base(n.Key) == id })
	if id != "" && !known && len(nodes) == size {
		return registry{}, fmt.Errorf("%w: the %d members of %s are known and this one is not among them; "+
			"use a new discovery URL, or add it to the running cluster and start it with --initial-cluster-state=existing", ErrFull, size, c.base.Redacted())
	}
	return registry{size: size, index: resp.index, nodes: nodes}, nil
}

// size returns the expected number of members.
func (c *client) size(ctx context.Context) (int, error) {
	resp, err := c.do(ctx, request{method: http.MethodGet, key: "_config/size"})
	if err != nil {
		return 0, err
	}
	if resp.code == codeKeyNotFound {
		return 0, fmt.Errorf("discovery: size key not found: %s does not know how many members there will be; "+
			"set %s/_config/size, or ask for a new discovery URL", c.base.Host, c.base.Redacted())
	}
	if resp.node == nil {
		return 0, c.rejected("reading the size", resp)
	}
	size, err := strconv.Atoi(resp.node.Value)
	if err != nil || size < 1 || size > maxSize {
		return 0, fmt.Errorf("discovery: size key is bad: %s/_config/size is %.100q and not a number from 1 to %d", c.base.Redacted(), resp.node.Value, maxSize)
	}
	return size, nil
}

// register creates the member's registration, and waits until the service shows it.
func (c *client) register(ctx context.Context, id, value string) error {
	resp, err := c.do(ctx, request{method: http.MethodPut, key: id, query: "prevExist=false", value: value})
	switch {
	case err != nil:
		return err
	case resp.code == codeNodeExist:
		return c.checkExisting(ctx, id, value)
	case resp.node == nil:
		return c.rejected("registering", resp)
	}
	c.log.Info().Str("id", id).Str("as", value).Msg("discovery: registered")
	// Another server of the service may lag, so wait for our own event. A response that the event
	// is too old also proves that it was applied.
	_, err = c.do(ctx, request{
		method: http.MethodGet, key: id, watch: true,
		query: "wait=true&waitIndex=" + strconv.FormatUint(resp.node.CreatedIndex, 10),
	})
	return err
}

// checkExisting checks that the registration under a member's id is its own.
func (c *client) checkExisting(ctx context.Context, id, value string) error {
	resp, err := c.do(ctx, request{method: http.MethodGet, key: id})
	if err != nil {
		return err
	}
	if resp.node == nil {
		return c.rejected("reading the registration", resp)
	}
	if resp.node.Value != value {
		return fmt.Errorf("discovery: found duplicate id: %s is registered as %.200q, this member is %q; "+
			"give it --initial-advertise-peer-urls of its own, or use a new discovery URL", id, resp.node.Value, value)
	}
	c.log.Warn().Str("id", id).Str("as", value).
		Msg("discovery: this member is registered already and goes on; if another process has its name and peer URLs, give one of them others")
	return nil
}

// awaitMembers waits until all members have registered, and returns them.
func (c *client) awaitMembers(ctx context.Context, id string) ([]cluster.Peer, error) {
	seen := -1
	for {
		r, err := c.readRegistry(ctx, id)
		if err != nil {
			return nil, err
		}
		if len(r.nodes) == r.size {
			c.log.Info().Msgf("discovery: all %d members are known", r.size)
			return parsePeers(values(r.nodes))
		}
		c.log.Info().Msgf("discovery: found %d peer(s), waiting for %d more", len(r.nodes), r.size-len(r.nodes))
		if len(r.nodes) == seen {
			if !ctxtime.Sleep(ctx, idlePause) {
				return nil, context.Cause(ctx)
			}
		}
		seen = len(r.nodes)
		// The watch only wakes this loop. Its result does not matter, because the registry is read
		// again.
		query := "wait=true&recursive=true"
		if r.index > 0 {
			query += "&waitIndex=" + strconv.FormatUint(r.index+1, 10)
		}
		if _, err := c.do(ctx, request{method: http.MethodGet, query: query, watch: true}); err != nil {
			return nil, err
		}
	}
}

func values(nodes []node) []string {
	values := make([]string, len(nodes))
	for i, n := range nodes {
		values[i] = n.Value
	}
	return values
}

func (c *client) rejected(doing string, resp response) error {
	return fmt.Errorf("discovery: %s: %s says %d %s", doing, c.base.Host, resp.code, resp.text)
}

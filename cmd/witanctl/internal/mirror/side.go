package mirror

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// side is the source or the destination of a copy. Keys are relative to its
// prefix: "/" is the prefix itself.
type side struct {
	name   string            // for messages
	flags  *strings.Replacer // from the global flags to those of this side
	client *client.Client
	prefix string

	clusterID string
	witan     bool // it has batches and reliable streams, and lists hidden keys
}

// probe finds out which cluster this is, and of which kind.
func (s *side) probe(ctx context.Context) (err error) {
	if s.witan, err = s.client.IsWitan(ctx); err != nil {
		return s.wrap(err)
	}
	_, err = s.index(ctx)
	return err
}

// index returns the current index, and notes the cluster's id.
func (s *side) index(ctx context.Context) (uint64, error) {
	target := url.URL{Path: "/v2/keys" + s.prefix, RawQuery: "quorum=true&limit=1"}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String(), nil)
	if err != nil {
		return 0, err
	}
	resp, err := s.client.Do(req)
	if err != nil {
		return 0, s.wrap(err)
	}
	defer resp.Body.Close()
	if err := client.CheckResponse(resp); err != nil && resp.StatusCode != http.StatusNotFound {
		return 0, s.wrap(err)
	}
	index, err := strconv.ParseUint(resp.Header.Get("X-Etcd-Index"), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("the %s does not serve the v2 API; etcd 3.4 and 3.5 need --enable-v2", s.name)
	}
	s.clusterID = resp.Header.Get("X-Etcd-Cluster-Id")
	return index, nil
}

// wrap adds the name of the side to an error.
func (s *side) wrap(err error) error {
	if err == nil {
		return nil
	}
	return cli.WithFlagNames(fmt.Errorf("%s: %w", s.name, err), s.flags)
}

func (s *side) absolute(key string) string { return path.Join(s.prefix, key) }

func (s *side) relative(key string) string {
	return client.CleanKey(strings.TrimPrefix(key, s.prefix))
}

// node holds the attributes of a key or directory that are copied.
type node struct {
	value string
	dir   bool

	// deadline is when the node expires, on this program's clock, so that the
	// clocks of the servers do not matter. It is zero without a TTL.
	deadline time.Time
	// expiration is the server's own figure. It changes with every refresh.
	expiration time.Time
}

// newNode converts a node that has just been read.
func newNode(n *client.Node) *node {
	converted := &node{value: n.Value, dir: n.Dir}
	if n.Expiration != nil {
		converted.deadline, converted.expiration = time.Now().Add(time.Duration(n.TTL)*time.Second), *n.Expiration
	}
	return converted
}

// expires reports whether there is a node, and it has a TTL.
func (n *node) expires() bool { return n != nil && !n.deadline.IsZero() }

// ttl returns the time left, rounded up to at least a second; 0 without a TTL.
func (n *node) ttl() time.Duration {
	if !n.expires() {
		return 0
	}
	return max(time.Until(n.deadline), 0).Truncate(time.Second) + time.Second
}

// snapshot is the tree of one side at one index.
type snapshot struct {
	index uint64
	nodes map[string]*node
}

// list reads the whole tree of a side. A prefix that does not exist has no nodes.
func (m *mirror) list(ctx context.Context, s *side) (snapshot, error) {
	nodes := map[string]*node{}
	opts := client.GetOptions{Recursive: true, Quorum: true, Hidden: m.copiesHidden(), Base64: true}
	index, err := s.client.Walk(ctx, s.prefix, &opts, func(n *client.Node) error {
		if key := s.relative(n.Key); !m.isStateKey(key) {
			nodes[key] = newNode(n)
		}
		m.progress.Updatef("reading the %s: %d nodes", s.name, len(nodes))
		return nil
	})
	if client.IsMissing(err) {
		err = nil
	}
	return snapshot{index, nodes}, s.wrap(err)
}

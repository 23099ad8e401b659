package mirror

import (
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// listTimeout is the least time that a server gets to answer: etcd builds a
// listing as a whole before it sends anything.
const listTimeout = time.Minute

// role says whether a cluster is the source or the destination.
type role struct {
	name  string            // for messages
	flags *strings.Replacer // from the global flags to those of this side
}

// wrap adds the name of the side to an error.
func (r role) wrap(err error) error {
	if err == nil {
		return nil
	}
	return cli.WithFlagNames(fmt.Errorf("%s: %w", r.name, err), r.flags)
}

// side is the v2 API of the source or the destination. Keys are relative to its
// prefix: "/" is the prefix itself.
type side struct {
	role
	client *client.Client
	prefix string

	clusterID string
	witan     bool // it has batches and reliable streams, and lists hidden keys
}

func (s *side) connect(ctx context.Context, app *cli.App, c cli.Connection) error {
	c.NoSync = true // an advertised URL such as localhost:2379 could lead to the other side
	config, err := c.Config(ctx, app)
	if err == nil {
		config.Timeout = max(config.Timeout, listTimeout)
		s.client, err = client.New(config)
	}
	return s.wrap(err)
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
		return 0, fmt.Errorf("the %s does not serve the v2 API; etcd 3.4 and 3.5 need --enable-v2, and --api 3 copies the keys of v3", s.name)
	}
	s.clusterID = resp.Header.Get("X-Etcd-Cluster-Id")
	return index, nil
}

func (s *side) identity() string { return s.clusterID + s.prefix }

func (s *side) takesHidden() bool { return s.witan }

func (*side) view(source snapshot) snapshot { return source }

// wake reads: a read leaves a member that has frozen, where a write would have to wait for it.
func (s *side) wake(ctx context.Context) error {
	_, err := s.client.IsWitan(ctx)
	return s.wrap(err)
}

func (s *side) readKey(ctx context.Context, key string) ([]byte, error) {
	r, err := s.client.Get(ctx, key, &client.GetOptions{Quorum: true})
	if client.IsMissing(err) {
		return nil, fs.ErrNotExist
	}
	if err != nil {
		return nil, err
	}
	return []byte(r.Node.Value), nil
}

func (s *side) writeKey(ctx context.Context, key string, value []byte) error {
	_, err := s.client.Set(ctx, key, string(value), nil)
	return err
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

// walker is a side whose nodes can be read.
type walker interface {
	// walk visits all nodes, and returns the index at which it saw them.
	walk(ctx context.Context, hidden bool, visit func(key string, n *node)) (uint64, error)
}

// walk visits the whole tree. A prefix that does not exist has no nodes.
func (s *side) walk(ctx context.Context, hidden bool, visit func(key string, n *node)) (uint64, error) {
	opts := client.GetOptions{Recursive: true, Quorum: true, Hidden: hidden, Base64: true}
	index, err := s.client.Walk(ctx, s.prefix, &opts, func(n *client.Node) error {
		visit(s.relative(n.Key), newNode(n))
		return nil
	})
	if client.IsMissing(err) {
		err = nil
	}
	return index, s.wrap(err)
}

// list reads all that a side has of the copy.
func (m *mirror) list(ctx context.Context, s walker, name string) (snapshot, error) {
	nodes := map[string]*node{}
	index, err := s.walk(ctx, m.copiesHidden(), func(key string, n *node) {
		if !m.isStateKey(key) {
			nodes[key] = n
		}
		m.progress.Updatef("reading the %s: %d nodes", name, len(nodes))
	})
	return snapshot{index, nodes}, err
}

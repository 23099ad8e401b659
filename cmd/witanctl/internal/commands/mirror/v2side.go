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

// listTimeout is the least time that a server gets to respond: etcd builds a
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

// v2side is the v2 API of the source or the destination.
type v2side struct {
	role
	client *client.Client
	prefix string
	at     uint64 // the index at which walk and lookUp read; 0 for the present

	clusterID string
	witan     bool // it has batches and reliable streams, and lists hidden keys
}

func (s *v2side) connect(ctx context.Context, app *cli.App, c cli.Connection) error {
	c.NoSync = true // an advertised URL such as localhost:2379 could lead to the other side
	config, err := c.Config(ctx, app)
	if err == nil {
		config.Timeout = max(config.Timeout, listTimeout)
		s.client, err = client.New(config)
	}
	return s.wrap(err)
}

// probe finds out which cluster this is, and of which kind.
func (s *v2side) probe(ctx context.Context) (err error) {
	if s.witan, err = s.client.IsWitan(ctx); err != nil {
		return s.wrap(err)
	}
	return s.identify(ctx)
}

func (s *v2side) identify(ctx context.Context) error {
	_, err := s.index(ctx)
	return err
}

// index returns the current index, and notes the cluster's id.
func (s *v2side) index(ctx context.Context) (uint64, error) {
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
		return 0, fmt.Errorf("the %s %w the v2 API; etcd 3.4 and 3.5 need --enable-v2, and --api 3 copies the keys of v3", s.name, errNoAPI)
	}
	s.clusterID = resp.Header.Get("X-Etcd-Cluster-Id")
	return index, nil
}

func (s *v2side) identity() string { return s.clusterID + s.prefix }

func (s *v2side) takesHidden() bool { return s.witan }

func (*v2side) view(source tree) tree { return source }

func (*v2side) close() {}

// wake reads: a read leaves a member that has frozen, where a write would have to wait for it.
func (s *v2side) wake(ctx context.Context) error {
	_, err := s.client.IsWitan(ctx)
	return s.wrap(err)
}

func (s *v2side) readKey(ctx context.Context, key string) ([]byte, error) {
	r, err := s.client.Get(ctx, key, &client.GetOptions{Quorum: true})
	if client.IsMissing(err) {
		return nil, fs.ErrNotExist
	}
	if err != nil {
		return nil, err
	}
	return []byte(r.Node.Value), nil
}

func (s *v2side) writeKey(ctx context.Context, key string, value []byte) error {
	_, err := s.client.Set(ctx, key, string(value), nil)
	return err
}

func (s *v2side) absolute(key string) string { return path.Join(s.prefix, key) }

func (s *v2side) relative(key string) string {
	return client.CleanKey(strings.TrimPrefix(key, s.prefix))
}

// newNode converts a node that has just been read.
func (s *v2side) newNode(n *client.Node) *node {
	converted := &node{key: s.relative(n.Key), value: n.Value, dir: n.Dir, modified: n.ModifiedIndex}
	converted.root = s.prefix == "/" && converted.key == "/"
	if n.Expiration != nil {
		converted.deadline, converted.expiration = time.Now().Add(time.Duration(n.TTL)*time.Second), *n.Expiration
	}
	return converted
}

func (s *v2side) lookUp(ctx context.Context, key string) (*node, error) {
	r, err := s.client.Get(ctx, s.absolute(key), &client.GetOptions{Quorum: true, Limit: 1, AtIndex: s.at})
	if client.IsMissing(err) {
		return nil, nil
	}
	if err != nil {
		return nil, s.wrap(err)
	}
	return s.newNode(r.Node), nil
}

// walk visits the whole tree. A prefix that does not exist has no nodes.
func (s *v2side) walk(ctx context.Context, hidden bool, visit func(*node)) (uint64, error) {
	return s.walkBelow(ctx, "/", hidden, visit)
}

func (s *v2side) walkBelow(ctx context.Context, dir string, hidden bool, visit func(*node)) (uint64, error) {
	opts := client.GetOptions{Recursive: true, Quorum: true, Hidden: hidden, AtIndex: s.at}
	index, err := s.client.Walk(ctx, s.absolute(dir), &opts, func(n *client.Node) error {
		visit(s.newNode(n))
		return nil
	})
	if client.IsMissing(err) {
		err = nil
	}
	return index, s.wrap(err)
}

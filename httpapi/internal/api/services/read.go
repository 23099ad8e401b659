package services

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/httpapi/internal/coalesce"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/v3kv"
	"github.com/witan-kv/witan/watch"
)

const (
	// maxListingBytes is the most memory that one listing may take, counted by entryBytes.
	maxListingBytes = 128 << 20

	// entryOverhead is the memory of an instance and its JSON, apart from the key and the value.
	entryOverhead = 512
)

var (
	root = store.ParseKey(service.Dir)

	errTooLarge = apierror.New(apierror.TooLarge,
		fmt.Sprintf("the list of services needs more than %d MiB; ask for one service or tag", maxListingBytes>>20))
)

// Source is the part of httpapi.Backend that has the keys. It checks no permissions.
type Source interface {
	Get(ctx context.Context, r cluster.Read) (cluster.Answer, error)
	Watch(ctx context.Context, req watch.Request) (*watch.Watcher, cluster.Answer, error)
	Flat() (v3kv.Space, error)
}

// Query selects instances.
type Query struct {
	Rights Rights
	Name   string   // one element of a key; "" means all services
	Tags   []string // an instance must have all; a service without such instances is left out
	Quorum bool     // linearizable; otherwise from the member's own copy, which needs no quorum
	Down   bool     // also the instances that are down, and the drained hosts

	examples bool   // keep only the first instance of each service.HostKind in a service and API, to save memory
	host     string // if not "", of the instances on other hosts only the first that serves is sure to be listed
	census   census // if not nil, it counts the instances, and the listing has only the names of the services
}

// key returns the directory that is read.
func (q Query) key() store.Key {
	if q.Name == "" {
		return root
	}
	return root.Child(q.Name)
}

// Read returns what q selects, as it was at one index of v2 and one revision of v3. Hidden keys are left
// out. Slices other than APIs are not nil.
func Read(ctx context.Context, src Source, q Query) (service.Listing, error) {
	c := collector{query: q}
	err := c.read(ctx, src)
	return c.Listing, err
}

// reading is a read that waits for no other member any more.
type reading struct {
	v2 cluster.Answer // only an index if there is no directory
	v3 v3kv.Space     // nil if none of its keys may be read

	source Source
}

// open begins the read. Unless it fails, the caller closes the result.
func open(ctx context.Context, src Source, q Query) (r reading, err error) {
	if r.v3, err = openV3(ctx, src, q); err != nil {
		return r, err
	}
	r.source = src
	r.v2, err = src.Get(ctx, cluster.Read{Key: q.key(), Recursive: q.Name == "" || q.Down, Quorum: q.Quorum})
	if hasCode(err, store.CodeKeyNotFound, store.CodeNotDir) {
		r.v2, err = cluster.Answer{Index: r.v2.Index}, nil
	}
	return r, err
}

func (r reading) close() {
	if r.v2.Tree != nil {
		r.v2.Tree.Close()
	}
}

// collector builds a listing from the keys of one API after the other, each in its own order.
type collector struct {
	service.Listing
	query  Query
	memory *coalesce.Memory // or nil
	bytes  int

	api          string // of the keys that are being added; "" unless the cluster is unified
	hasUnguarded bool   // Skipped has the one entry for all unguarded keys

	// With Query.Down, listed has the IDs of the last service's instances, whatever their tags. A key that Query.host
	// has left unparsed comes with its value, because it may be no instance.
	listed map[string]string

	servedElsewhere string // with Query.host, the last service with an instance that serves on another host
}

// read makes the listing of the query.
func (c *collector) read(ctx context.Context, src Source) error {
	r, err := open(ctx, src, c.query)
	if err != nil {
		return err
	}
	defer r.close()
	return c.collect(ctx, r)
}

// collect turns the result of open into the listing, and counts its memory.
func (c *collector) collect(ctx context.Context, r reading) error {
	c.Listing = service.Listing{Index: r.v2.Index, Services: []service.Service{}, Skipped: []service.Skipped{}, APIs: c.query.Rights.apis()}
	if c.query.Down {
		c.listed = map[string]string{}
		if err := c.addDrains(ctx, r.source); err != nil {
			return err
		}
	}
	var revision int64
	err := c.addV2(ctx, r.v2)
	if err == nil && r.v3 != nil {
		revision, err = c.addV3(ctx, r.v3)
	}
	if err == nil && c.query.Down && c.query.census == nil {
		err = c.markRetired(ctx, r.source)
	}
	c.View = c.query.Rights.view(revision)
	return err
}

// collectOnly makes a partial listing of the named services, without an index and a view.
func (c *collector) collectOnly(ctx context.Context, src Source, names []string) error {
	c.Listing = service.Listing{Partial: true, Services: []service.Service{}, Skipped: []service.Skipped{}, APIs: c.query.Rights.apis()}
	for _, name := range names {
		one := collector{query: c.query, memory: c.memory, bytes: c.bytes}
		one.query.Name = name
		if err := one.read(ctx, src); err != nil {
			return err
		}
		if len(one.Services) == 0 {
			one.Services = []service.Service{{Name: name, Instances: []service.Instance{}}}
		}
		c.Services = append(c.Services, one.Services...)
		c.bytes = one.bytes
	}
	return nil
}

func (c *collector) addV2(ctx context.Context, a cluster.Answer) error {
	if a.Event == nil {
		return nil
	}
	if c.query.Rights.unified {
		c.api = service.V2
	}
	err := c.add(&store.Entry{Node: *a.Event.Node}, nil)
	if err == nil && a.Tree != nil {
		err = c.addTree(ctx, a.Tree)
	}
	c.finishService()
	return err
}

func (c *collector) addTree(ctx context.Context, tree *store.Tree) error {
	selection := store.Selection{Depth: 2, Progress: true}
	if c.query.Down {
		selection.Hidden = true
		selection.Depth = downDepth - c.query.key().Depth()
	}
	if _, err := tree.Select(selection); err != nil {
		return err
	}
	for ctx.Err() == nil {
		e, err := tree.Next()
		if e == nil || err != nil {
			return err
		}
		if err := c.add(e, tree); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

func (c *collector) add(e *store.Entry, tree *store.Tree) error {
	n, key := &e.Node, e.Node.Key.String()
	switch level := n.Key.Depth() - root.Depth(); {
	case e.Skipped || !c.query.Rights.shows(n.Key) || level == 0 && n.Dir:
		return nil
	case level > 2 || strings.Contains(key, "/_"): // only Query.Down reads these
		return c.addDown(e, tree)
	case c.query.Rights.unguarded(n.Key):
		if !n.Dir { // a directory stays when its instances have moved to v3
			c.skipUnguarded()
		}
		return nil
	case level < 2 && !n.Dir:
		return c.skip(key, "it is a value, and must be a directory: an instance is "+service.Dir+"/NAME/ID")
	case level == 1:
		return c.addService(key, n.Key.Name())
	case n.Dir:
		return c.skip(key, errDirectory.Error())
	case e.Large > service.MaxValueBytes:
		return c.skip(key, service.ErrTooLong.Error())
	}
	value, err := valueOf(e, tree)
	if err != nil {
		return err
	}
	return c.addNode(n, value)
}

func (c *collector) addNode(n *store.Node, value string) error {
	if id := n.Key.Name(); c.isNeedless(c.Services[len(c.Services)-1].Name, id, value) {
		if c.listed != nil {
			c.listed[id] = value
		}
		return nil
	}
	in, err := parseNode(n, value)
	if err != nil {
		return c.skip(n.Key.String(), err.Error())
	}
	return c.addInstance(n.Key.String(), value, in)
}

// isNeedless reports whether Query.host spares the parsing of an instance.
func (c *collector) isNeedless(name, id, value string) bool {
	return name == c.servedElsewhere && !service.MayHaveHost(id, value, c.query.host)
}

func parseNode(n *store.Node, value string) (service.Instance, error) {
	in, err := service.Parse(n.Key.Name(), value)
	in.TTL = ttlOf(n)
	return in, err
}

// ttlOf returns the seconds that a key has left. They are 0 only if it never expires.
func ttlOf(n *store.Node) int64 {
	if !n.HasTTL {
		return 0
	}
	return max(n.TTL, 1)
}

func (c *collector) addService(key, name string) error {
	c.finishService()
	c.Services = append(c.Services, service.Service{Name: name, Instances: []service.Instance{}})
	if c.query.census != nil {
		c.query.census.addService(name, c.api)
	}
	return c.charge(key, "")
}

// addInstance adds to the last service, which was added just before its keys.
func (c *collector) addInstance(key, value string, in service.Instance) error {
	last := &c.Services[len(c.Services)-1]
	if c.listed != nil {
		c.listed[in.ID] = ""
	}
	if c.query.census != nil {
		c.query.census.addInstance(last.Name, c.api, in)
		return nil
	}
	if c.query.host != "" && in.Host != c.query.host && in.Weight > 0 {
		c.servedElsewhere = last.Name
	}
	sameKind := func(other service.Instance) bool { return other.HostKind() == in.HostKind() }
	hasExample := c.query.examples && !c.EvadesDrain(in) && slices.ContainsFunc(last.Instances, sameKind)
	if !in.HasTags(c.query.Tags...) || hasExample {
		return nil
	}
	in.API = c.api
	last.Instances = append(last.Instances, in)
	return c.charge(key, value)
}

func (c *collector) skip(key, reason string) error {
	if c.query.census != nil {
		return nil
	}
	c.Skipped = append(c.Skipped, service.Skipped{Key: key, Reason: reason, API: c.api})
	return c.charge(key, reason)
}

// skipUnguarded names no single key, or guests could fill the listing up to its limit.
func (c *collector) skipUnguarded() {
	if !c.hasUnguarded {
		c.hasUnguarded = true
		c.Skipped = append(c.Skipped, c.query.Rights.exclusion())
	}
}

// finishService completes the last service, and removes it if the tags have left it no instance.
func (c *collector) finishService() {
	if len(c.Services) == 0 {
		return
	}
	last := &c.Services[len(c.Services)-1]
	c.finishDown(last)
	if len(c.query.Tags) > 0 && len(last.Instances) == 0 && len(last.Down) == 0 {
		c.Services = c.Services[:len(c.Services)-1]
	}
}

func (c *collector) charge(key, text string) error {
	size := entryBytes(key, text)
	if c.bytes += size; c.bytes > maxListingBytes {
		return errTooLarge
	}
	if c.memory != nil && !c.memory.Take(size) {
		c.dropEntries()
	}
	return nil
}

// dropEntries frees a listing for which memory is short. The collector goes on only to learn the size, and needs the
// name of the last service for that.
func (c *collector) dropEntries() {
	c.Skipped, c.Drains = nil, nil
	if n := len(c.Services); n > 0 {
		c.Services = []service.Service{{Name: c.Services[n-1].Name}}
	}
}

// entryBytes estimates the memory of a key in a listing. Its text is held as read, parsed and encoded.
func entryBytes(key, text string) int {
	return entryOverhead + 3*(len(key)+len(text))
}

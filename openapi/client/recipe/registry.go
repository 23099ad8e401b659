package recipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"path"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/service/servicelist"
	"github.com/witan-kv/witan/internal/v2key"
	"github.com/witan-kv/witan/openapi/client"
)

// ErrNotListed says that a service has no such instance.
var ErrNotListed = errors.New("no such instance is listed")

// Registry lists the instances of one service. An instance is a key in Dir whose value is its
// address, or a JSON object with its address and attributes (docs/services.md). Members serve
// those of /services/NAME over HTTP and DNS. In a unified cluster, the v3 keys below /services/NAME/ are
// listed too. Register and SetWeight write only v2's keys.
//
// An instance that is paused for longer than TTL leaves the list and comes back
// when it runs again. One that has died stays until its TTL is over, so a
// listed address may not respond.
type Registry struct {
	Client *client.Client
	Dir    string
	TTL    time.Duration
}

// Attributes describe an instance that registers. The zero value is valid.
type Attributes struct {
	Weight *int // its share of the traffic, from 0 (draining) to 255; nil means 1
	Tags   []string
	Meta   map[string]string
}

// Instance is a listed instance.
type Instance struct {
	ID      string            `json:"id"` // its key, without Dir
	Address string            `json:"address"`
	Host    string            `json:"host"`   // "" if Address has none
	Port    int               `json:"port"`   // 0 if Address has none
	Weight  int               `json:"weight"` // 0 means that it is draining
	Tags    []string          `json:"tags"`
	Meta    map[string]string `json:"meta"`
	API     string            `json:"api,omitempty"` // "v2" or "v3" if services come from both, and else ""
}

// Register keeps an address in the list until ctx ends, then removes it and
// returns nil. It returns earlier only with a permanent error.
func (r Registry) Register(ctx context.Context, address string) error {
	_, err := r.RegisterWith(ctx, address, Attributes{})
	return err
}

// RegisterWith is Register with attributes. When somebody else changes them, as [Registry.SetWeight]
// does, the change stays. It returns the last ones, so that the next registration can keep them.
//
// An instance that was drained and has expired comes back drained, and so does any on a drained host. In /services
// the members remember that, so the result has the weight from before the drain.
// In /services, the user needs to read the instance's key too, and v3 must not have an instance with the same ID.
func (r Registry) RegisterWith(ctx context.Context, address string, a Attributes) (Attributes, error) {
	g, err := r.registration(address, a)
	if err != nil {
		return a, err
	}
	return g.finish(ctx, g.keepListed(ctx))
}

// Deregister removes an instance that a process has left behind, whether it is listed or down. It is no error if
// there is none.
func (r Registry) Deregister(ctx context.Context, address string) error {
	g, err := r.registration(address, Attributes{})
	if err != nil {
		return err
	}
	_, err = retry(ctx, func() (none struct{}, err error) {
		if err = g.route.call(ctx, http.MethodDelete, "", nil); errors.Is(err, errNoRoute) {
			_, err = r.Client.Delete(ctx, g.key, nil)
		}
		return none, err
	})
	if errors.Is(err, client.ErrKeyNotFound) {
		return nil
	}
	return err
}

func (r Registry) registration(address string, a Attributes) (*registration, error) {
	if err := v2key.CheckWrite(r.Dir); err != nil {
		return nil, err
	}
	id := instanceID(address)
	if id == "" {
		return nil, errors.New("an address is needed, such as 10.0.0.5:8080")
	}
	g := &registration{
		client: r.Client, route: r.route(id), key: path.Join("/", r.Dir, id),
		ttl: cmp.Or(r.TTL, DefaultTTL), address: strings.TrimSpace(address), attributes: a,
	}
	if g.ttl < time.Second {
		return nil, fmt.Errorf("a TTL of %s is too short; the least is 1s", g.ttl)
	}
	g.ownWeight = g.weight()
	var err error
	g.value, err = service.Instance{Address: address, Weight: g.weight(), Tags: a.Tags, Meta: a.Meta}.Value()
	return g, err
}

// instanceID returns the last element of the key of an address. It follows from the address, so a
// restarted instance is not listed twice. A leading "_" would hide it, and ".." is no name.
func instanceID(address string) string { return strings.TrimLeft(url.PathEscape(address), "_.") }

// SetWeight changes the weight of the instances that have an address or ID, or returns
// [ErrNotListed]. They stay listed meanwhile, and keep their other attributes and their TTL.
//
// An instance that is down gets the weight when it returns, and one on a drained host when that drain ends.
func (r Registry) SetWeight(ctx context.Context, instance string, weight int) error {
	if _, err := service.WeightPatch(weight); err != nil {
		return err
	}
	for {
		_, err := retry(ctx, func() (struct{}, error) { return struct{}{}, r.trySetWeight(ctx, instance, weight) })
		if !isGone(err) { // else a renewal or another change came between the read and the write
			return err
		}
	}
}

func (r Registry) trySetWeight(ctx context.Context, instance string, weight int) error {
	l, err := list(ctx, r.Client, r.Dir)
	if err != nil {
		return err
	}
	if err := v2key.CheckWrite(r.Dir); err != nil {
		return err
	}
	down, err := r.down(ctx)
	if err != nil {
		return err
	}
	result := fmt.Errorf("%w: %q in %s", ErrNotListed, instance, r.Dir)
	matches := func(in service.Instance) bool { return in.Address == instance || in.ID == instance }
	patch := func(id string) error {
		return r.route(id).call(ctx, http.MethodPatch, "", map[string]int{"weight": weight})
	}
	for _, n := range l.Nodes {
		in, err := service.Parse(path.Base(n.Key), n.Value)
		if err != nil || !matches(in) {
			continue
		}
		if result = patch(in.ID); errors.Is(result, errNoRoute) {
			result = r.writeWeight(ctx, n, weight)
		}
		if result != nil {
			return result
		}
	}
	for _, d := range down {
		if !matches(d.Instance) {
			continue
		}
		if result = patch(d.ID); result != nil {
			return result
		}
	}
	return result
}

// down returns the instances that are down. A user who may not list the service sees none.
func (r Registry) down(ctx context.Context) ([]service.Down, error) {
	name, ok := servicelist.NameOf(client.CleanKey(r.Dir))
	if !ok {
		return nil, nil
	}
	l, err := servicelist.GetWithDown(ctx, r.Client, name)
	if errors.Is(err, client.ErrUnauthorized) {
		return nil, nil
	}
	if len(l.Services) == 0 {
		return nil, err
	}
	return l.Services[0].Down, err
}

// writeWeight changes the key of an instance that has no route.
func (r Registry) writeWeight(ctx context.Context, n coord.Node, weight int) error {
	value, err := service.WithWeight(path.Base(n.Key), n.Value, weight)
	if err != nil || value == n.Value {
		return err
	}
	opts := &client.SetOptions{PrevIndex: n.Modified}
	if n.Expires {
		opts.TTL = time.Duration(max(n.TTL, 1)) * time.Second
	}
	_, err = r.Client.Set(ctx, n.Key, value, opts)
	return err
}

// Addresses returns the addresses of the instances that are not draining, sorted.
func (r Registry) Addresses(ctx context.Context) ([]string, error) {
	l, err := r.read(ctx)
	return l.addresses(), err
}

// Watch yields the addresses at first and after each change, until an error.
// Changes that follow each other closely may be reported together.
func (r Registry) Watch(ctx context.Context) iter.Seq2[[]string, error] {
	return followReads(ctx, r.read, r.await, registered.addresses, slices.Equal)
}

// Instances returns the instances that have all the tags, draining ones too, sorted by address.
// A value of v2 that is not in the format counts as an address without a host.
func (r Registry) Instances(ctx context.Context, tags ...string) ([]Instance, error) {
	l, err := r.read(ctx)
	return l.instances(tags), err
}

// WatchInstances is Watch for the result of Instances.
func (r Registry) WatchInstances(ctx context.Context, tags ...string) iter.Seq2[[]Instance, error] {
	view := func(l registered) []Instance { return l.instances(tags) }
	return followReads(ctx, r.read, r.await, view, func(a, b []Instance) bool { return reflect.DeepEqual(a, b) })
}

// registered is a service at one moment. v2's instances come from the keys, because the server's list
// lacks the values that it does not understand.
type registered struct {
	keys   coord.Listing
	served servicelist.List
	name   string
}

func (r Registry) read(ctx context.Context) (l registered, err error) {
	if name, ok := servicelist.NameOf(client.CleanKey(r.Dir)); ok {
		l.name = name
		if l.served, err = retry(ctx, func() (servicelist.List, error) { return servicelist.Get(ctx, r.Client, name) }); err != nil {
			return registered{}, err
		}
	}
	if l.served.Unified() && !l.served.Counts(service.V2) {
		return l, nil // guests may write keys that must not count
	}
	if l.keys, err = list(ctx, r.Client, r.Dir); err != nil && (!errors.Is(err, client.ErrUnauthorized) || !l.served.Counts(service.V3)) {
		return registered{}, err
	}
	return l, nil // a user may read single keys of v3, and no directory
}

func (r Registry) await(ctx context.Context, l registered) error {
	if !l.served.Served() {
		return r.Client.AwaitChange(ctx, r.Dir, l.keys.Index)
	}
	_, err := retry(ctx, func() (struct{}, error) { return struct{}{}, l.served.Await(ctx, r.Client) })
	return err
}

// instances shares no memory with l.
func (l registered) instances(tags []string) []Instance {
	instances := []Instance{}
	add := func(in service.Instance) {
		if in.HasTags(tags...) {
			instances = append(instances, Instance{in.ID, in.Address, in.Host, in.Port, in.Weight, slices.Clone(in.Tags), maps.Clone(in.Meta), in.API})
		}
	}
	for _, n := range l.keys.Nodes {
		in := instanceOf(n)
		if l.served.Unified() {
			in.API = service.V2
		}
		add(in)
	}
	for _, in := range l.served.Instances(l.name) {
		if in.API == service.V3 || in.API == service.V2 && !l.served.Counts(service.V2) {
			add(in)
		}
	}
	slices.SortStableFunc(instances, func(a, b Instance) int { return cmp.Or(cmp.Compare(a.Address, b.Address), cmp.Compare(a.ID, b.ID)) })
	return instances
}

// instanceOf parses a key. Register takes any text as an address, also a program's own JSON, and
// that program expects it back unchanged.
func instanceOf(n coord.Node) service.Instance {
	id := path.Base(n.Key)
	in, err := service.Parse(id, n.Value)
	if err != nil || in.Address != n.Value && id == instanceID(n.Value) {
		return service.Instance{ID: id, Address: n.Value, Weight: service.DefaultWeight, Tags: []string{}, Meta: map[string]string{}}
	}
	return in
}

func (l registered) addresses() []string {
	addresses := []string{}
	for _, in := range l.instances(nil) {
		if in.Weight > 0 {
			addresses = append(addresses, in.Address)
		}
	}
	return addresses
}

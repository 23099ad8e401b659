package render

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/service/servicelist"
	"github.com/witan-kv/witan/internal/service/v3instance"
	"github.com/witan-kv/witan/openapi/client"
)

// This file adds the other API's instances to the functions service and services. Other templates ask for nothing.

// registry is how one source reaches /v2/services.
type registry struct {
	app    *cli.App
	client func() (*client.Client, error)

	warned []string // the lists that have had their one warning

	answered bool // it has given a list
	denied   bool // it is not asked again, since each attempt would count as a wrong password
	ownUsers bool // at the last list, both APIs had auth enabled: v3's keys are guarded, and no list has them

	// hadInstances makes up for the directory that v3 lacks: when the last instance leaves, the file is still rendered.
	hadInstances bool
}

// lazyClient returns a function that connects at its first successful call.
func lazyClient(ctx context.Context, app *cli.App) func() (*client.Client, error) {
	var mu sync.Mutex
	var connected *client.Client
	return func() (_ *client.Client, err error) {
		mu.Lock()
		defer mu.Unlock()
		if connected == nil {
			connection := app.Connection
			connection.Timeout = connection.BulkTimeout()
			connection.NoSync = connection.NoSync || app.V3() // commands of v3 use only the given endpoints
			connected, err = connection.Dial(ctx, app)
		}
		return connected, err
	}
}

// get returns a service, or all if name is "". A server of v3 need not speak HTTP, and its users may be
// unknown in v2. So there a failure gives the zero List, unless the route has worked before, or a member says
// that it is unavailable.
func (r *registry) get(ctx context.Context, name string) (l servicelist.List, err error) {
	if r.denied {
		return l, nil
	}
	c, err := r.client()
	if err == nil {
		l, err = servicelist.Get(ctx, c, name)
	}
	if err != nil && r.app.V3() && !r.answered && !errors.Is(err, client.ErrRaftInternal) {
		r.denied = kvclient.IsDenied(err)
		return servicelist.List{}, nil
	}
	if warning := l.Warning(); warning != "" && !slices.Contains(r.warned, name) {
		r.warned = append(r.warned, name)
		r.app.Warnf("Warning: %s.", cli.Printable(warning))
	}
	r.answered = r.answered || l.Served()
	var v3 struct{ Enabled bool }
	if err == nil && r.app.V3() && l.Unified() && !l.Counts(service.V3) {
		err = c.Call(ctx, http.MethodGet, "/v3/auth/whoami", nil, &v3)
	}
	r.ownUsers = v3.Enabled
	return l, err
}

// covers reports whether the source reads all keys below a directory.
func (src *source) covers(dir string) bool {
	return slices.ContainsFunc(src.roots, func(root string) bool { return strings.HasPrefix(dir+"/", strings.TrimSuffix(root, "/")+"/") })
}

// published returns the instances of a directory, given those among the snapshot's own keys.
func (s *snapshot) published(ctx context.Context, dir string, own []service.Instance) ([]service.Instance, error) {
	absolute := strings.TrimSuffix(s.prefix, "/") + dir
	name, ok := servicelist.NameOf(absolute)
	if ok && s.registry.app.V3() {
		own = slices.DeleteFunc(own, func(in service.Instance) bool {
			key := dir + "/" + in.ID
			_, err := v3instance.Parse(in.ID, s.values[key], s.leased[key])
			return err != nil
		})
	}
	if !ok || !s.covers(absolute) {
		return own, nil
	}
	asked := name
	if s.covers(service.Dir) {
		asked = ""
	}
	l, err := s.list(ctx, asked)
	if err != nil {
		return nil, err
	}
	listed := l.Instances(name)
	switch {
	case !l.Unified() || s.registry.ownUsers:
		return own, nil
	case !s.registry.app.V3() && l.Counts(service.V2): // the snapshot's are of the same index as the template's other keys
		for i := range own {
			own[i].API = service.V2
		}
		listed = append(own, slices.DeleteFunc(slices.Clone(listed), func(in service.Instance) bool { return in.API == service.V2 })...)
		slices.SortStableFunc(listed, func(a, b service.Instance) int { return cmp.Compare(a.ID, b.ID) })
	}
	inV3 := slices.ContainsFunc(listed, func(in service.Instance) bool { return in.API == service.V3 })
	s.registry.hadInstances = s.registry.hadInstances || inV3
	s.found = s.found || len(listed) > 0 || s.registry.hadInstances
	return listed, nil
}

// publishedNames returns the names in the list of all services.
func (s *snapshot) publishedNames(ctx context.Context) (names []string, err error) {
	if strings.TrimSuffix(s.prefix, "/") != "" || !s.covers(service.Dir) {
		return nil, errors.New("the template must read all services: use --keys " + service.Dir + " and no prefix")
	}
	l, err := s.list(ctx, "")
	for _, listed := range l.Services {
		names = append(names, listed.Name)
	}
	s.found = s.found || s.registry.hadInstances
	return names, err
}

// list returns a service, or all if name is "". It reads each list once, and awaitChange then follows that list too.
func (s *snapshot) list(ctx context.Context, name string) (l servicelist.List, err error) {
	l, ok := s.lists[name]
	if !ok {
		if l, err = s.registry.get(ctx, name); err == nil {
			s.lists[name] = l
		}
	}
	return l, err
}

// awaitList returns nil when a list of the snapshot may be out of date.
func (s *snapshot) awaitList(ctx context.Context, l servicelist.List) error {
	c, err := s.registry.client()
	if err != nil {
		return err
	}
	return l.Await(ctx, c)
}

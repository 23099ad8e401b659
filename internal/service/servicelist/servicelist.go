// Package servicelist is the client of /v2/services. Only that route has the instances of both APIs, and
// knows which of them count (docs/v2-or-v3.md, "Services in v3").
package servicelist

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/util/hedge"
)

const (
	// pollTime bounds a long poll, so that a member which is cut off holds no client for long.
	pollTime = 10 * time.Second
	// pollLimit is for a member that is frozen, however long the client's own time-out is.
	pollLimit = pollTime + 5*time.Second
)

// Client sends requests. It is a *client.Client.
type Client interface {
	Call(ctx context.Context, method, target string, in, out any) error
}

// statusError is a *client.Error.
type statusError interface {
	error
	StatusCode() int
}

// List is a response for one service or for all. The zero List is that of a server without the route.
type List struct {
	service.Listing
	name string
}

// NameOf returns the service that a cleaned directory stands for, if there is one.
func NameOf(dir string) (name string, ok bool) {
	name, ok = strings.CutPrefix(dir, service.Dir+"/")
	return name, ok && service.CheckName(name) == nil
}

func target(name string, query url.Values) string {
	return strings.TrimSuffix("/v2/services/"+url.PathEscape(name), "/") + "?" + query.Encode()
}

type observerKey struct{}

// WithObserver returns a context under which Get shows each list to observe. So witanctl learns which keys are
// skipped from the requests that recipe.Registry makes anyway.
func WithObserver(ctx context.Context, observe func(List)) context.Context {
	return context.WithValue(ctx, observerKey{}, observe)
}

// Get reads a service, or all if name is "", with a quorum.
func Get(ctx context.Context, c Client, name string) (List, error) {
	return get(ctx, c, name, url.Values{"quorum": {"true"}})
}

// GetWithDown is Get with the instances that are down and the drained hosts, if the member knows those.
func GetWithDown(ctx context.Context, c Client, name string) (List, error) {
	return get(ctx, c, name, url.Values{"quorum": {"true"}, "down": {"true"}})
}

func get(ctx context.Context, c Client, name string, query url.Values) (List, error) {
	type body struct {
		service.Listing
		Instances []service.Instance `json:"instances"`
		Down      []service.Down     `json:"down"`
	}
	response, err := hedge.Do(ctx, func(ctx context.Context, _ func()) (b body, err error) {
		err = c.Call(ctx, http.MethodGet, target(name, query), nil, &b)
		return b, err
	}, nil)
	if e, ok := errors.AsType[statusError](err); ok && e.StatusCode() == http.StatusNotFound {
		return List{}, nil
	}
	if name != "" {
		response.Services = []service.Service{{Name: name, Instances: response.Instances, Down: response.Down}}
	}
	l := List{response.Listing, name}
	if observe, ok := ctx.Value(observerKey{}).(func(List)); ok && err == nil {
		observe(l)
	}
	return l, err
}

// Warning says why instances may be missing from the list, or is "". Settings beside instances are normal, so it
// mentions a skipped v3 key only for a service without instances.
func (l List) Warning() string {
	if i := slices.IndexFunc(l.Skipped, service.Skipped.IsOpen); i >= 0 {
		return fmt.Sprintf("instances of %s are left out: %s", l.Skipped[i].API, l.Skipped[i].Explanation())
	}
	i := slices.IndexFunc(l.Skipped, func(s service.Skipped) bool { return s.API == service.V3 })
	if i >= 0 && l.name != "" && len(l.Instances(l.name)) == 0 {
		return fmt.Sprintf("the v3 key %q is left out: %s", l.Skipped[i].Key, l.Skipped[i].Reason)
	}
	return ""
}

// Served reports whether the server has the route.
func (l List) Served() bool { return l.View != "" }

// Unified reports whether services come from both APIs.
func (l List) Unified() bool { return l.APIs != nil }

// Counts reports whether every key of api may be an instance, so that a client can read those keys itself.
func (l List) Counts(api string) bool { return slices.Contains(l.APIs, api) }

// Instances returns the instances of a service.
func (l List) Instances(name string) []service.Instance {
	i, found := slices.BinarySearchFunc(l.Services, name, func(s service.Service, name string) int { return strings.Compare(s.Name, name) })
	if !found {
		return nil
	}
	return l.Services[i].Instances
}

// Await returns nil when a Served list may be out of date, and after pollLimit at the latest.
func (l List) Await(ctx context.Context, c Client) error {
	view, _ := service.SplitView(l.View) // the poll may reach a member that knows no index in a view
	query := url.Values{"wait": {"true"}, "waitIndex": {strconv.FormatUint(l.Index+1, 10)}, "view": {view}, "timeout": {pollTime.String()}}
	poll, cancel := context.WithTimeout(ctx, pollLimit)
	defer cancel()
	if err := c.Call(poll, http.MethodGet, target(l.name, query), nil, nil); poll.Err() == nil {
		return err
	}
	return ctx.Err()
}

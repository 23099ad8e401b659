package recipe

import (
	"context"
	"errors"
	"net/http"
	"net/url"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/service/servicelist"
	"github.com/witan-kv/witan/openapi/client"
)

// errNoRoute says that /v2/services cannot serve a request, so the caller writes the key itself.
var errNoRoute = errors.New("the instance has no route")

// instanceRoute is /v2/services/NAME/ID. Only writes through it respect drained hosts and down records.
type instanceRoute struct {
	client *client.Client
	path   string // "" outside /services
}

func (r Registry) route(id string) instanceRoute {
	name, ok := servicelist.NameOf(client.CleanKey(r.Dir))
	if !ok || service.CheckKey(name, id) != nil {
		return instanceRoute{}
	}
	return instanceRoute{r.Client, "/v2/services/" + url.PathEscape(name) + "/" + url.PathEscape(id)}
}

// call sends a request to the route's path with a suffix.
func (r instanceRoute) call(ctx context.Context, method, suffix string, body any) error {
	if r.path == "" {
		return errNoRoute
	}
	err := r.client.Call(ctx, method, r.path+suffix, body, nil)
	if e, ok := errors.AsType[*client.Error](err); ok && lacksRoute(e) {
		return errNoRoute
	}
	return err
}

// lacksRoute reports whether e allows a write of the key itself. After any other rejection, such a write could send
// traffic to a drained host.
func lacksRoute(e *client.Error) bool {
	switch e.Status {
	case http.StatusNotFound: // etcd, which has no drains
		return e.Code == 0
	case http.StatusUnauthorized: // the cluster ignores v2's instances, so the key gets no traffic
		_, v2IsOpen := service.OpenV2In(e.Cause)
		return v2IsOpen
	}
	return false
}

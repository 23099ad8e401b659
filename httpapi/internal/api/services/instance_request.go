package services

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

const maxTTL = 10 * 365 * 24 * time.Hour

// instanceRequest is the validated path, parameters and body of a request for one instance.
type instanceRequest struct {
	method   string
	name, id string
	key      store.Key

	change service.Change // what a PUT or PATCH makes of an instance that exists
	first  string         // the value of an instance that a PUT creates

	ttl      int64 // of a PUT, in seconds
	ttlGiven bool

	outage   *service.Outage // of a PUT that marks the instance as down
	onlyDown bool            // of a DELETE that must not remove a registered instance
}

// registers reports whether the request is a registration or a renewal.
func (req *instanceRequest) registers() bool {
	return req.method == http.MethodPut && req.outage == nil
}

// ttlAfter returns the TTL that a registration gives its instance, or 0 if that stays permanent.
func (req *instanceRequest) ttlAfter(permanent bool) int64 {
	if permanent && !req.ttlGiven {
		return 0
	}
	return req.ttl
}

func parseInstanceRequest(r *http.Request) (req instanceRequest, err error) {
	pattern := route.Of(r).Pattern
	if pattern != route.Instance && pattern != route.InstanceDown {
		return req, errors.New("an instance is " + route.Services + "/NAME/ID; NAME and ID are not empty, and have no slash")
	}
	names := route.Names(r)
	req.method, req.name, req.id = r.Method, names[0], names[1]
	if err := service.CheckKey(req.name, req.id); err != nil {
		return req, err
	}
	req.key = root.Child(req.name).Child(req.id)
	req.onlyDown = pattern == route.InstanceDown && r.Method == http.MethodDelete
	if pattern == route.InstanceDown && r.Method == http.MethodPut {
		req.outage = &service.Outage{}
	}
	if err := req.parseQuery(r.URL.RawQuery); err != nil {
		return req, err
	}
	body := string(httpserver.ReceivedBody(r))
	if req.outage != nil {
		if body, *req.outage, err = service.ParseDownReport(body); err != nil {
			return req, err
		}
	}
	switch {
	case r.Method == http.MethodPut:
		req.first, req.change, err = service.ParseRegistration(req.id, body)
	case r.Method == http.MethodPatch:
		req.change, err = service.ParsePatch(body)
	case body != "":
		err = errors.New("this request takes no body")
	}
	return req, err
}

// parseQuery rejects unknown parameters: ?weight=0 must not pass for a drain, nor a misspelled ttl for the default.
func (req *instanceRequest) parseQuery(query string) error {
	ttl, given := coord.DefaultTTL, false
	for query != "" {
		name, value, unread, err := httpserver.NextParameter(query)
		switch query = unread; {
		case err != nil:
			return fmt.Errorf("the query cannot be read: %w", err)
		case name == "" && value == "":
			continue
		case !req.registers():
			return fmt.Errorf("%.40q is not a parameter of this request, which takes none", name)
		case name != "ttl":
			return fmt.Errorf("%.40q is not a parameter of this request, which takes ttl", name)
		case given:
			return errors.New(`"ttl" is given more than once`)
		}
		if ttl, err = rest.Duration(value); err != nil {
			return fmt.Errorf(`"ttl" is %.40q: %w`, value, err)
		}
		if given = true; ttl < time.Second || ttl > maxTTL {
			return fmt.Errorf(`"ttl" must be at least 1s and at most ten years, not %.40q`, value)
		}
	}
	req.ttl, req.ttlGiven = coord.Seconds(ttl), given
	return nil
}

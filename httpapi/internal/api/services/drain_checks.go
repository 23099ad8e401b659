package services

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

// This file says when a drain is refused, or has failed.

// maxNames is how many services or instances an error names.
const maxNames = 20

// errOutdated means that an instance has stopped serving since it was listed. The listing may lack others that serve.
var errOutdated = errors.New("the list of services is out of date")

// checkDrain refuses a drain that matches nothing, or that takes the last serving instance from a service. Otherwise
// it returns checks that another instance of each service still serves. Without those, the drains of two hosts could
// each rely on the other.
func (c *drainCall) checkDrain(ctx context.Context, l service.Listing, d *hostDrain) (guards []store.Command, _ error) {
	matches := d.node != nil
	var stranded names
	for _, s := range l.Services {
		matches = matches || s.HasHost(c.host)
		if !slices.ContainsFunc(s.Instances, c.servesOnHost) {
			continue
		}
		guard, serves, err := c.guardOther(ctx, s)
		if err != nil {
			return nil, err
		}
		if !serves {
			stranded.add(s.Name, c.rights.shows(root.Child(s.Name)))
		}
		if len(guards) < instancesPerBatch {
			guards = append(guards, guard...)
		}
	}
	if !matches {
		return nil, c.failure(http.StatusNotFound, apierror.V2KeyNotFound,
			"nothing was drained, because no instance is registered with the host %s; give the host as it is in their addresses, or use force", c.host)
	}
	if stranded.count > 0 {
		return nil, c.failure(http.StatusConflict, apierror.V2CompareFailed,
			"nothing was drained, because these services would have no serving instance left: %s; start another instance first, or use force", stranded)
	}
	return guards, nil
}

// guardOther looks for an instance that serves on another host, and returns the check of its key if that is v2's.
func (c *drainCall) guardOther(ctx context.Context, s service.Service) (guard []store.Command, serves bool, _ error) {
	for _, other := range s.Instances {
		if other.Host == c.host || other.Weight == 0 {
			continue
		}
		if other.API == service.V3 {
			return nil, true, nil
		}
		n, now, err := c.server.readInstance(ctx, root.Child(s.Name).Child(other.ID))
		if err != nil {
			return nil, false, err
		}
		if n == nil || now.Weight == 0 {
			return nil, false, errOutdated
		}
		return []store.Command{despiteRenewals(unchanged(n.Key, n), n)}, true, nil
	}
	return nil, false, nil
}

// checkV3 fails if instances of v3 serve on the host. Their values belong to their programs, and have leases.
func (c *drainCall) checkV3(l service.Listing) error {
	var serving names
	for _, s := range l.Services {
		for _, in := range s.Instances {
			if key := v3Root + s.Name + "/" + in.ID; in.API == service.V3 && c.servesOnHost(in) {
				serving.add(key, c.rights.v3.Reads([]byte(key), nil))
			}
		}
	}
	if serving.count == 0 {
		return nil
	}
	return c.failure(http.StatusConflict, apierror.V2NodeExist,
		"the host %s is drained in v2, but these v3 instances still get traffic: %s; stop them, or put their values with weight 0", c.host, serving)
}

func (c *drainCall) failure(status int, code apierror.V2Code, format string, args ...any) error {
	return &reply.V2Error{Status: status, Code: code, Message: "Cannot drain the host", Cause: fmt.Sprintf(format, args...), Index: c.index}
}

// names lists the first of some services or keys that a caller may read, and counts the others.
type names struct {
	shown []string
	count int
}

func (n *names) add(name string, readable bool) {
	n.count++
	if readable && len(n.shown) < maxNames {
		n.shown = append(n.shown, name)
	}
}

func (n names) String() string {
	list, rest := strings.Join(n.shown, ", "), n.count-len(n.shown)
	switch {
	case rest == 0:
		return list
	case list == "":
		return fmt.Sprintf("%d that you may not read", rest)
	}
	return fmt.Sprintf("%s and %d more", list, rest)
}

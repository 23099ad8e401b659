package services

import (
	"cmp"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/service"
)

// request is the validated path and parameters of the GET of a list.
type request struct {
	Query
	prometheus bool
	maxStale   time.Duration // 0 means any age

	wait      bool
	waitIndex uint64
	view      string        // of the client's last listing, without its index; or ""
	viewGiven bool          // even if it is empty
	afterView uint64        // the first index that the view's listing lacks, or 0 if the view does not tell
	timeout   time.Duration // 0 means none
	partial   bool          // the client has that listing, and can merge changes into it
}

// defaultMaxStale keeps a member that is cut off from sending clients to old addresses for ever. It outlasts an election.
const defaultMaxStale = 15 * time.Second

// unplacedWait ends a long poll whose view has no index, as the first of a loop or one from an earlier release. Its
// client may have missed a change. The wait is not 0, because a client that alternates between an old and a new
// member would spin: neither can use the other's view.
const unplacedWait = 100 * time.Millisecond

// next returns the index from which a long poll watches, or 0 for now.
func (req request) next() uint64 { return cmp.Or(req.waitIndex, req.afterView) }

// longestWait returns when a long poll ends without a change, or 0 for never.
func (req request) longestWait() time.Duration {
	if req.viewGiven && req.next() == 0 {
		return min(cmp.Or(req.timeout, unplacedWait), unplacedWait)
	}
	return req.timeout
}

// mayBePartial reports whether the response to a long poll may have only the services that have changed.
func (req request) mayBePartial() bool {
	plainList := req.Name == "" && !req.prometheus && !req.Down
	return req.partial && req.waitIndex > 0 && req.view != "" && plainList
}

// spec returns the whole list that the request asks for.
func (req request) spec() listSpec {
	spec := listSpec{query: req.Query, prometheus: req.prometheus}
	spec.query.Quorum = false // each request confirms the member's copy for itself
	return spec
}

// listedName returns the service in the path of a list, or "" for all. Unlike the path of an instance, that
// of a list may be unclean, as in /v2/services//web/. The result has a slash if it is the path of no list.
func listedName(r *http.Request) string {
	clean := path.Clean("/" + r.URL.Path)
	if clean == route.Services {
		return ""
	}
	return strings.TrimPrefix(clean, route.Services+"/")
}

// parseRequest reads r. As on the other routes of v2, unknown parameters are ignored, and the first
// value of a parameter counts, except for tag. The error is a *reply.V2Error.
func parseRequest(r *http.Request) (request, error) {
	var req request
	req.Name = listedName(r)
	if req.Name != "" {
		if err := service.CheckName(req.Name); err != nil {
			return req, reply.NewV2Error(apierror.V2InvalidField, err.Error())
		}
	}
	seen := map[string]bool{}
	for text := r.URL.RawQuery; text != ""; {
		name, value, rest, err := httpserver.NextParameter(text)
		if err != nil {
			return req, reply.NewV2Error(apierror.V2InvalidForm, err.Error())
		}
		if !seen[name] || name == "tag" {
			if err := req.set(name, value); err != nil {
				return req, err
			}
		}
		seen[name], text = true, rest
	}
	if !seen["maxStale"] && (req.wait || !req.Quorum) { // a quorum read is never old, but a wait for it can be
		req.maxStale = defaultMaxStale
	}
	req.Down = req.Down && !req.prometheus // a target is never down
	if req.wait && r.Method != http.MethodGet {
		return req, reply.NewV2Error(apierror.V2InvalidField, `"wait" can only be used with GET requests`)
	}
	return req, nil
}

func (req *request) set(name, value string) (err error) {
	valid, code, advice := true, apierror.V2InvalidField, "use true or false"
	switch name {
	case "tag":
		req.Tags = append(req.Tags, value)
		valid, advice = len(req.Tags) <= service.MaxTags, "an instance has at most "+strconv.Itoa(service.MaxTags)
		if err = service.CheckTag(value); err != nil {
			advice = err.Error()
		}
	case "format":
		req.prometheus = value == "prometheus"
		valid, advice = req.prometheus || value == "json", "use json or prometheus"
	case "down":
		req.Down, err = strconv.ParseBool(value)
	case "quorum":
		req.Quorum, err = strconv.ParseBool(value)
	case "maxStale":
		req.maxStale, err = rest.Duration(value)
		advice = "use a " + rest.DurationForms
	case "wait":
		req.wait, err = strconv.ParseBool(value)
	case "waitIndex":
		req.waitIndex, err = strconv.ParseUint(value, 10, 64)
		code, advice = apierror.V2IndexNaN, "use the index of the last answer plus 1"
	case "atTime":
		valid, advice = false, "this route has only the present; read the keys below /services"
	case "view":
		req.view, req.afterView = service.SplitView(value)
		req.viewGiven = true
	case "partial":
		req.partial, err = strconv.ParseBool(value)
	case "timeout":
		req.timeout, err = rest.Duration(value)
		advice = "use a " + rest.DurationForms
		req.timeout = cmp.Or(req.timeout, time.Nanosecond)
	}
	if err != nil || !valid {
		return reply.V2Errorf(code, "invalid value for %q: %s", name, advice)
	}
	return nil
}

package v2api

import (
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/store"
)

// A param is a known query or form parameter. Those up to paramValue are etcd's.
type param uint8

const (
	paramPrevIndex param = iota
	paramWaitIndex
	paramRecursive
	paramSorted
	paramWait
	paramDir
	paramQuorum
	paramStream
	paramPrevValue
	paramNoValueOnSuccess
	paramTTL
	paramPrevExist
	paramRefresh
	paramValue

	// Not in etcd.
	paramRaw
	paramEncoding
	paramLimit
	paramAfter
	paramMaxBytes
	paramDepth
	paramKeysOnly
	paramCount
	paramHidden
	paramAtIndex
	paramAtTime
	paramPartial
	paramMinIndex
	paramTimeout
	paramHeartbeat
	paramMaxStale
	paramView
	paramSince
	paramPrefix
	paramQuery
	paramIn
	paramMatch
	paramCase

	numParams
)

var paramNames = [numParams]string{
	paramPrevIndex:        "prevIndex",
	paramWaitIndex:        "waitIndex",
	paramRecursive:        "recursive",
	paramSorted:           "sorted",
	paramWait:             "wait",
	paramDir:              "dir",
	paramQuorum:           "quorum",
	paramStream:           "stream",
	paramPrevValue:        "prevValue",
	paramNoValueOnSuccess: "noValueOnSuccess",
	paramTTL:              "ttl",
	paramPrevExist:        "prevExist",
	paramRefresh:          "refresh",
	paramValue:            "value",
	paramRaw:              "raw",
	paramEncoding:         "encoding",
	paramLimit:            "limit",
	paramAfter:            "after",
	paramMaxBytes:         "maxBytes",
	paramDepth:            "depth",
	paramKeysOnly:         "keysOnly",
	paramCount:            "count",
	paramHidden:           "hidden",
	paramAtIndex:          "atIndex",
	paramAtTime:           "atTime",
	paramPartial:          "partial",
	paramMinIndex:         "minIndex",
	paramTimeout:          "timeout",
	paramHeartbeat:        "heartbeat",
	paramMaxStale:         "maxStale",
	paramView:             "view",
	paramSince:            "since",
	paramPrefix:           "prefix",
	paramQuery:            "q",
	paramIn:               "in",
	paramMatch:            "match",
	paramCase:             "case",
}

// ParameterNames returns the known parameters, all of which the OpenAPI document must describe.
func ParameterNames() []string { return slices.Clone(paramNames[:]) }

func (p param) quoted() string { return strconv.Quote(paramNames[p]) }

func paramNamed(name string) (param, bool) {
	for p, n := range &paramNames {
		if n == name {
			return param(p), true
		}
	}
	return 0, false
}

// form holds the parameters from the query and the form body of a request. The first value of a
// parameter counts, and the body precedes the query (docs/internals/v2-contract.md §1.3).
//
// The accessors record their first error in err, so a caller can read all parameters
// and check err once.
type form struct {
	err    *reply.V2Error
	given  [numParams]bool
	values [numParams]string
}

const formType = "application/x-www-form-urlencoded"

// parseForm reads the parameters of r like http.Request.ParseForm, but allocates no
// maps and treats semicolons as ordinary characters. It also rejects a write with input
// that is unsafe to ignore; see form_unread.go.
func parseForm(r *http.Request) form {
	var f form
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		f.scan(r.URL.RawQuery)
		return f
	}
	body, raw := string(httpserver.ReceivedBody(r)), hasRawBody(r)
	var isForm, strayInBody bool
	if r.Method != http.MethodDelete && !raw {
		var err error
		if isForm, err = isFormType(r.Header); err != nil {
			f.fail(apierror.V2InvalidForm, err.Error())
		} else if isForm {
			strayInBody = f.scan(body)
		}
	}
	strayInQuery := f.scan(r.URL.RawQuery)
	switch {
	case f.err != nil:
		return f
	case raw:
		f.takeRawBody(body)
	case strayInBody:
		f.checkStrayFields(r, body)
	case !isForm && body != "":
		f.checkUnreadBody(r, body)
	}
	if isForm {
		f.checkValueEncoding(body)
	}
	if strayInQuery {
		f.checkSpelling(r.Method, r.URL.RawQuery)
	}
	return f
}

// isFormType reports whether a body is a form. A media type that cannot be
// understood is an error.
func isFormType(h http.Header) (bool, error) {
	contentType := h.Get(reply.HeaderContentType)
	if contentType == "" || contentType == formType {
		return contentType != "", nil
	}
	mediaType, _, err := mime.ParseMediaType(contentType)
	return mediaType == formType && err == nil, err
}

// scan adds the parameters of a query or form body. Parameters that are already set
// keep their values. stray reports a field that clients do not send with a write.
func (f *form) scan(text string) (stray bool) {
	for text != "" && f.err == nil {
		name, value, rest, err := httpserver.NextParameter(text)
		p, known := paramNamed(name)
		if err != nil {
			f.fail(apierror.V2InvalidForm, err.Error())
		} else if known && !f.given[p] {
			f.given[p], f.values[p] = true, value
		}
		stray = stray || isStray(name, value)
		text = rest
	}
	return stray
}

// isStray reports whether a field is one that clients do not send with a write.
func isStray(name, value string) bool {
	if p, known := paramNamed(name); known {
		return p > paramValue && p != paramEncoding
	}
	blank := value == "" && strings.TrimSpace(name) == ""
	return !blank && name != "consistent" // quorum, before etcd 2.0
}

// rejectSecond fails if the query gives a parameter two values. A caller who names two prefixes or search terms
// expects both to count, and would not notice what is missing.
func (f *form) rejectSecond(r *http.Request, p param) {
	for rest := r.URL.RawQuery; rest != "" && f.err == nil; {
		var name, value string
		name, value, rest, _ = httpserver.NextParameter(rest) // scan has checked it
		if name == paramNames[p] && value != f.values[p] {
			f.fail(apierror.V2InvalidField, p.quoted()+" is given more than once: send one request for each")
		}
	}
}

func (f *form) fail(code apierror.V2Code, cause string) {
	if f.err == nil {
		f.err = reply.NewV2Error(code, cause)
	}
}

// uint returns an index, 0 if it is not given.
func (f *form) uint(p param) uint64 {
	if !f.given[p] {
		return 0
	}
	n, err := strconv.ParseUint(f.values[p], 10, 64)
	if err != nil {
		f.fail(apierror.V2IndexNaN, "invalid value for "+p.quoted())
	}
	return n
}

// bool returns a boolean parameter, false if it is not given. An empty value is an error.
func (f *form) bool(p param) bool {
	if !f.given[p] {
		return false
	}
	on, err := strconv.ParseBool(f.values[p])
	if err != nil {
		f.fail(apierror.V2InvalidField, "invalid value for "+p.quoted())
	}
	return on
}

// option returns a boolean parameter and whether it is given. As in etcd, its error message does
// not quote the name.
func (f *form) option(p param) (on, given bool) {
	if !f.given[p] {
		return false, false
	}
	on, err := strconv.ParseBool(f.values[p])
	if err != nil {
		f.fail(apierror.V2InvalidField, "invalid value for "+paramNames[p])
	}
	return on, true
}

// seconds returns a TTL. An empty one means none.
func (f *form) seconds(p param) (ttl int64, given bool) {
	if f.values[p] == "" {
		return 0, false
	}
	n, err := strconv.ParseUint(f.values[p], 10, 64)
	if errors.Is(err, strconv.ErrRange) || n > store.MaxTTL {
		f.fail(apierror.V2TTLNaN, fmt.Sprintf("%s is too large: it may be at most %d seconds", p.quoted(), store.MaxTTL))
		return 0, false
	}
	if err != nil {
		f.fail(apierror.V2TTLNaN, "invalid value for "+p.quoted())
		return 0, false
	}
	return int64(n), true
}

// number returns an integer from 1 to high, 0 if it is not given.
func (f *form) number(p param, high int) int {
	if !f.given[p] {
		return 0
	}
	n, err := strconv.Atoi(f.values[p])
	if err != nil || n < 1 || n > high {
		f.fail(apierror.V2InvalidField, fmt.Sprintf("invalid value for %s: use a number from 1 to %d", p.quoted(), high))
	}
	return n
}

// duration returns a duration in Go's syntax or in seconds. It is 0 only if the
// parameter is not given: an explicit zero becomes a nanosecond.
func (f *form) duration(p param) time.Duration {
	if !f.given[p] {
		return 0
	}
	d, err := rest.Duration(f.values[p])
	if err != nil {
		f.fail(apierror.V2InvalidField, "invalid value for "+p.quoted()+": "+err.Error())
	}
	return max(d, time.Nanosecond)
}

// maxStale returns that parameter, or 0 if it is zero or not given.
func (f *form) maxStale() time.Duration {
	if d := f.duration(paramMaxStale); d > time.Nanosecond {
		return d
	}
	return 0
}

// anyAge reports whether the request has maxStale=0.
func (f *form) anyAge() bool { return f.given[paramMaxStale] && f.maxStale() == 0 }

// choice returns one of the allowed words, "" if the parameter is not given.
func (f *form) choice(p param, allowed ...string) string {
	if f.given[p] && !slices.Contains(allowed, f.values[p]) {
		f.fail(apierror.V2InvalidField, "invalid value for "+p.quoted()+": use "+strings.Join(allowed, " or "))
	}
	return f.values[p]
}

// base64 reports whether values are in base64.
func (f *form) base64() bool { return f.choice(paramEncoding, "base64") != "" }

// key returns a key, the root if it is not given.
func (f *form) key(p param) store.Key {
	k := store.ParseKey(f.values[p])
	if rejected := k.CheckLength(); rejected != nil {
		f.fail(apierror.V2Code(rejected.Code), "invalid value for "+p.quoted()+": "+rejected.Cause)
	}
	return k
}

package httpapi

import (
	"bytes"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/store"
)

// A param is a known query or form parameter. Unknown parameters are ignored.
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
	paramMinIndex
	paramTimeout
	paramHeartbeat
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
	paramMinIndex:         "minIndex",
	paramTimeout:          "timeout",
	paramHeartbeat:        "heartbeat",
	paramSince:            "since",
	paramPrefix:           "prefix",
	paramQuery:            "q",
	paramIn:               "in",
	paramMatch:            "match",
	paramCase:             "case",
}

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
	err    *store.Error
	given  [numParams]bool
	values [numParams]string
}

const formType = "application/x-www-form-urlencoded"

// parseForm reads the parameters of r like http.Request.ParseForm, but allocates no
// maps and treats semicolons as ordinary characters. It also refuses a body that is
// unsafe to ignore; see checkUnread.
func parseForm(r *http.Request) form {
	var f form
	body := httpserver.ReceivedBody(r)
	isForm, err := isFormType(r.Header)
	switch {
	case r.Method != http.MethodPut && r.Method != http.MethodPost:
	case hasRawBody(r):
		f.takeRawBody(r.URL.RawQuery, body)
		return f
	case err != nil:
		f.fail(store.CodeInvalidForm, err.Error())
	case isForm:
		f.scan(string(body))
	}
	unread := len(body) > 0 && f.given == [numParams]bool{}
	f.scan(r.URL.RawQuery)
	if unread {
		f.checkUnread(r, body, isForm)
	}
	return f
}

// isFormType reports whether a body is a form. A media type that cannot be
// understood is an error.
func isFormType(h http.Header) (bool, error) {
	contentType := h.Get(headerContentType)
	if contentType == "" || contentType == formType {
		return contentType != "", nil
	}
	mediaType, _, err := mime.ParseMediaType(contentType)
	return mediaType == formType && err == nil, err
}

// scan adds the parameters of a query or form body. Parameters that are already set
// keep their values.
func (f *form) scan(text string) {
	for text != "" && f.err == nil {
		name, value, rest, err := httpserver.NextParameter(text)
		if err != nil {
			f.fail(store.CodeInvalidForm, err.Error())
		} else if p, ok := paramNamed(name); ok && !f.given[p] {
			f.given[p], f.values[p] = true, value
		}
		text = rest
	}
}

// looksLikeForm reports whether a body begins with NAME=, or is blank. curl -d gives the media type
// of a form to any body, such as JSON or plain text.
func looksLikeForm(body []byte) bool {
	const inNames = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-%+&"
	return bytes.HasPrefix(bytes.TrimLeft(body, inNames), []byte("=")) || len(bytes.TrimSpace(body)) == 0
}

// checkUnread is for a body that gave no parameter. It refuses the request if the body may contain
// a value or a condition. etcd ignores such a body: a PUT then writes an empty value, and a PUT or
// DELETE becomes unconditional.
func (f *form) checkUnread(r *http.Request, body []byte, isForm bool) {
	switch {
	case r.Method == http.MethodDelete:
		f.checkUnreadConditions(body, "the body of a DELETE", paramPrevValue, paramPrevIndex)
	case r.Method != http.MethodPut && r.Method != http.MethodPost:
	case isForm && looksLikeForm(body): // unknown parameters are ignored
	case !isForm && !f.given[paramValue]:
		f.fail(store.CodeInvalidField, fmt.Sprintf("the body would not be read, because its Content-Type is %q: "+
			"send value=... with Content-Type: %s, or in the query", r.Header.Get(headerContentType), formType))
	case !f.given[paramValue] && !f.given[paramDir] && !f.given[paramRefresh]:
		f.fail(store.CodeInvalidField, "the body would not be read, because it is not a form: "+
			"send value=..., or put raw=true in the query to store the body as it is")
	case r.Method == http.MethodPut:
		f.checkUnreadConditions(body, "a body that is not a form", paramPrevValue, paramPrevIndex, paramPrevExist)
	}
}

// checkUnreadConditions fails if an unread body, in any format, names a condition that the query
// lacks. what describes the body.
func (f *form) checkUnreadConditions(body []byte, what string, conditions ...param) {
	for _, p := range conditions {
		if !f.given[p] && bytes.Contains(body, []byte(paramNames[p])) {
			f.fail(store.CodeInvalidField, what+" is not read: send "+p.quoted()+" in the query")
		}
	}
}

func (f *form) fail(code store.Code, cause string) {
	if f.err == nil {
		f.err = &store.Error{Code: code, Cause: cause}
	}
}

// uint returns an index, 0 if it is not given.
func (f *form) uint(p param) uint64 {
	if !f.given[p] {
		return 0
	}
	n, err := strconv.ParseUint(f.values[p], 10, 64)
	if err != nil {
		f.fail(store.CodeIndexNaN, "invalid value for "+p.quoted())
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
		f.fail(store.CodeInvalidField, "invalid value for "+p.quoted())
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
		f.fail(store.CodeInvalidField, "invalid value for "+paramNames[p])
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
		f.fail(store.CodeTTLNaN, fmt.Sprintf("%s is too large: it may be at most %d seconds", p.quoted(), store.MaxTTL))
		return 0, false
	}
	if err != nil {
		f.fail(store.CodeTTLNaN, "invalid value for "+p.quoted())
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
		f.fail(store.CodeInvalidField, fmt.Sprintf("invalid value for %s: use a number from 1 to %d", p.quoted(), high))
	}
	return n
}

// duration returns a duration in Go's syntax or in seconds. It is 0 only if the
// parameter is not given: an explicit zero becomes a nanosecond.
func (f *form) duration(p param) time.Duration {
	if !f.given[p] {
		return 0
	}
	text := f.values[p]
	if _, err := strconv.ParseFloat(text, 64); err == nil {
		text += "s"
	}
	d, err := time.ParseDuration(text)
	if err != nil || d < 0 {
		f.fail(store.CodeInvalidField, "invalid value for "+p.quoted()+": use a duration such as 30s or 1m30s, or a number of seconds")
	}
	return max(d, time.Nanosecond)
}

// choice returns one of the allowed words, "" if the parameter is not given.
func (f *form) choice(p param, allowed ...string) string {
	if f.given[p] && !slices.Contains(allowed, f.values[p]) {
		f.fail(store.CodeInvalidField, "invalid value for "+p.quoted()+": use "+strings.Join(allowed, " or "))
	}
	return f.values[p]
}

// base64 reports whether values are in base64.
func (f *form) base64() bool { return f.choice(paramEncoding, "base64") != "" }

// key returns a key, the root if it is not given.
func (f *form) key(p param) store.Key {
	k := store.ParseKey(f.values[p])
	if refused := k.CheckLength(); refused != nil {
		f.fail(refused.Code, "invalid value for "+p.quoted()+": "+refused.Cause)
	}
	return k
}

package v2api

import (
	"encoding/base64"
	"net/http"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/internal/apierror"
)

// This file parses the write options that etcd does not have: a raw body, base64, and HTTP's
// conditional headers (docs/keys.md).

// hasRawBody reports whether r is a PUT or POST whose body is the value and not a form.
func hasRawBody(r *http.Request) bool {
	value, given := httpserver.Parameter(r.URL.RawQuery, paramNames[paramRaw])
	if !given || r.Method == http.MethodDelete {
		return false
	}
	on, err := strconv.ParseBool(value)
	return err == nil && on
}

// takeRawBody makes the body the value.
func (f *form) takeRawBody(body string) {
	if f.given[paramValue] || f.bool(paramDir) {
		f.fail(apierror.V2InvalidField, `"raw" cannot be used with "value" or "dir": the body is the value`)
	}
	f.given[paramValue], f.values[paramValue] = true, body
}

// parseKeyWrite completes p for a PUT, POST or DELETE of a key.
func (f *form) parseKeyWrite(r *http.Request, p *params) {
	f.bool(paramRaw)
	if r.Method == http.MethodDelete && p.recursive {
		f.checkWholeRemoval()
	}
	if p.base64 = f.base64(); p.base64 {
		if e := decodeValues(&p.value, &p.prevValue); e != nil {
			f.fail(e.Code, e.Cause)
		}
		if f.given[paramPrevValue] && p.prevValue == "" { // it consisted of newlines, which base64 ignores
			f.fail(apierror.V2PrevValueRequired, `"prevValue" cannot be empty`)
		}
	}
	if tags := r.Header["If-Match"]; tags != nil {
		f.ifMatch(r.Method, strings.Join(tags, ","), p)
	}
	if tags := r.Header["If-None-Match"]; tags != nil {
		f.ifNoneMatch(r.Method, strings.Join(tags, ","), p)
	}
}

// decodeValues decodes a value and a prevValue from base64, in place.
func decodeValues(value, prevValue *string) *reply.V2Error {
	names := [...]param{paramValue, paramPrevValue}
	for i, text := range [...]*string{value, prevValue} {
		decoded, err := base64.StdEncoding.DecodeString(*text)
		if err != nil {
			return reply.V2Errorf(apierror.V2InvalidField, "invalid value for %s: %v; use the standard alphabet with padding, "+
				"and %%2B for + in a form or query", names[i].quoted(), err)
		}
		*text = string(decoded)
	}
	return nil
}

// ifMatch turns the header into prevIndex, or for "*" into prevExist=true.
func (f *form) ifMatch(method, tag string, p *params) {
	index := rest.ParseETag(tag)
	switch {
	case method == http.MethodPost:
		f.fail(apierror.V2InvalidField, `"If-Match" can only be used with PUT and DELETE`)
	case p.hasPrevExist && !p.prevExist:
		f.fail(apierror.V2InvalidField, `"If-Match" contradicts prevExist=false; send one of them`)
	case tag == "*":
		p.hasPrevExist, p.prevExist = true, true
	case index == 0: // as prevIndex, 0 would be no condition
		f.fail(apierror.V2IndexNaN, `invalid value for "If-Match": send one ETag of the key, or *`)
	case p.prevIndex != 0 && p.prevIndex != index:
		f.fail(apierror.V2InvalidField, `"If-Match" and "prevIndex" differ; send one of them`)
	default:
		p.prevIndex = index
	}
}

// ifNoneMatch turns the header into prevExist=false.
func (f *form) ifNoneMatch(method, tag string, p *params) {
	switch {
	case method != http.MethodPut || tag != "*":
		f.fail(apierror.V2InvalidField, `a write takes "If-None-Match" only with PUT, and only as *`)
	case p.prevExist || p.conditional() || p.refresh:
		f.fail(apierror.V2InvalidField, `"If-None-Match" contradicts a condition that needs the key to exist; send one of them`)
	default:
		p.hasPrevExist = true
	}
}

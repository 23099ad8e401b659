// Package openapitest checks real HTTP exchanges against the OpenAPI document,
// so that the document cannot drift from the server.
//
// It is stricter than the document is for clients. A client must accept a
// status, header or field that it does not know; here each is an error.
package openapitest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
)

const formType = "application/x-www-form-urlencoded"

// useTags are the tags of the routes that run a rule on the keys.
var useTags = []string{"services", "locks", "elections", "barriers", "queues", "topics"}

// Request is a request as it was sent.
type Request struct {
	Method string
	Target string   // path and query, not decoded
	Header []string // lines such as "Accept: text/plain"
	Body   string   // a form, unless Header has a Content-Type
}

// Response is the response to a Request. An empty Body is not checked: a watch
// may end without an event.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
}

// Check returns an error if the server accepted a request that the document
// forbids, or gave a response that the document does not describe. It is safe
// for concurrent use.
func Check(req Request, resp Response) error {
	accepted := resp.Status < http.StatusBadRequest
	return describe(req, resp, check(req, resp, accepted))
}

// CheckResponse is [Check] for a request that may break the document's rules. It checks only the
// response, because older routes ignore much of what they do not understand, as etcd does.
func CheckResponse(req Request, resp Response) error {
	return describe(req, resp, check(req, resp, false))
}

// describe adds the exchange to an error of check.
func describe(req Request, resp Response, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %.200s, answered with %d, is not as openapi.yaml says: %w", req.Method, req.Target, resp.Status, err)
}

func check(req Request, resp Response, validateRequest bool) error {
	router, err := loadRouter()
	if err != nil {
		return err
	}
	r, ok := req.normalized()
	if !ok || r.Method == http.MethodOptions || rejectedByNetHTTP(resp) {
		return nil
	}
	route, params, err := router.FindRoute(r)
	if err != nil {
		if resp.Status >= http.StatusBadRequest || IsQuirk(r.Method, r.URL.Path) {
			return nil
		}
		return err
	}
	options := &openapi3filter.Options{
		AuthenticationFunc:  openapi3filter.NoopAuthenticationFunc,
		SkipSettingDefaults: true,
		ExcludeRequestBody:  !bodyIsParsed(r, route.Operation),
		ExcludeResponseBody: len(resp.Body) == 0 || isRaw(r) && r.Header.Get("Accept") == "application/json",
	}
	options.WithCustomSchemaErrorFunc(func(e *openapi3.SchemaError) string { // by default with the whole schema
		return "/" + strings.Join(e.JSONPointer(), "/") + ": " + e.Reason
	})
	in := &openapi3filter.RequestValidationInput{Request: r, PathParams: params, Route: route, Options: options}
	if validateRequest {
		// Indexes are unsigned 64-bit integers, for which OpenAPI has no format.
		if err := openapi3filter.ValidateRequest(context.Background(), in); err != nil && !errors.Is(err, strconv.ErrRange) {
			return err
		}
	}
	if err := checkHead(r, route.Operation, resp); err != nil {
		return err
	}
	return openapi3filter.ValidateResponse(context.Background(), &openapi3filter.ResponseValidationInput{
		RequestValidationInput: in, Options: options,
		Status: resp.Status, Header: resp.Header, Body: io.NopCloser(bytes.NewReader(resp.Body)),
	})
}

// rejectedByNetHTTP reports whether the request never reached an operation. Such
// responses begin with their status, as "404 page not found" does.
func rejectedByNetHTTP(resp Response) bool {
	return resp.Status >= http.StatusBadRequest && bytes.HasPrefix(resp.Body, fmt.Appendf(nil, "%d ", resp.Status))
}

// checkHead requires that the operation names the status and the headers of
// the response. "default" only covers what any route can return, below /v3
// the statuses of gRPC's codes, and for useTags those of a gateway.
func checkHead(r *http.Request, op *openapi3.Operation, resp Response) error {
	if r.Method == http.MethodHead {
		return nil // described by its GET
	}
	described := op.Responses.Status(resp.Status)
	if described == nil {
		anyRoute := []int{400, 401, 403, 408, 413, 415, 421, 429, 500, 503}
		if strings.HasPrefix(r.URL.Path, "/v3/") {
			anyRoute = append(anyRoute, 404, 409, 499, 501, 502, 504, 507)
		}
		if slices.ContainsFunc(op.Tags, func(tag string) bool { return slices.Contains(useTags, tag) }) {
			anyRoute = append(anyRoute, 501, 502, 504, 508)
		}
		if op.Responses.Default() != nil && slices.Contains(anyRoute, resp.Status) {
			return nil
		}
		return fmt.Errorf("%s lacks this status", op.OperationID)
	}
	known := make(http.Header)
	for name := range described.Value.Headers {
		known.Set(name, "described")
	}
	for name := range resp.Header {
		if isAPIHeader(name) && known[name] == nil {
			return fmt.Errorf("this response of %s lacks the header %s", op.OperationID, name)
		}
	}
	return nil
}

// isAPIHeader reports whether a header is meant for API clients, not for proxies or browsers.
func isAPIHeader(name string) bool {
	return slices.ContainsFunc([]string{"X-Etcd-", "X-Raft-", "X-Witan-", "Etag", "Link", "Location", "Retry-After"},
		func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// isRaw reports whether a body is a value, which may be anything. As a response it is
// application/json, and yet no event, only for a request that accepts nothing else.
func isRaw(r *http.Request) bool {
	query := r.URL.Query()
	if strings.HasPrefix(r.URL.Path, flatKeys) {
		return r.Method != http.MethodDelete && !query.Has("prefix") && !query.Has("wait")
	}
	return query.Get("raw") == "true"
}

// bodyIsParsed reports whether the server reads fields from the body of r, in the one form that the
// document has. A call of v3 takes other spellings too.
func bodyIsParsed(r *http.Request, op *openapi3.Operation) bool {
	return op.RequestBody != nil && op.Extensions["x-grpc"] == nil && !isRaw(r) && op.RequestBody.Value.Content[r.Header.Get("Content-Type")] != nil
}

// normalized returns the request as the server understands it. ok is false if
// its target is no URL.
func (req Request) normalized() (r *http.Request, ok bool) {
	u, err := url.ParseRequestURI(req.Target)
	if err != nil {
		return nil, false
	}
	header := http.Header{"Content-Type": {formType}}
	for _, line := range req.Header {
		name, value, _ := strings.Cut(line, ":")
		header.Set(name, strings.TrimSpace(value))
	}
	body, query := strings.TrimPrefix(req.Body, "\ufeff"), parseForm(u.RawQuery)
	if header.Get("Content-Type") == formType {
		form := parseForm(body)
		for name := range form {
			query.Del(name) // the body's value wins
		}
		body = encodeForm(form)
	}
	return &http.Request{
		Method: req.Method, Host: "witan", Header: header,
		URL:  routedURL(u, encodeForm(query)),
		Body: io.NopCloser(strings.NewReader(body)), ContentLength: int64(len(body)),
	}, true
}

func parseForm(text string) url.Values {
	form, _ := url.ParseQuery(strings.ReplaceAll(text, ";", "%3B")) // the server rejects a malformed one
	return form
}

// etcdBooleans are the parameters for which etcd accepts other spellings of true and false, such as 1 and False.
var etcdBooleans = []string{"dir", "noValueOnSuccess", "prevExist", "quorum", "recursive", "refresh", "sorted", "stream", "wait"}

// encodeForm applies three rules of v2 that OpenAPI cannot express: the first of
// repeated parameters counts, an empty one is absent, and a boolean has several spellings.
func encodeForm(form url.Values) string {
	for name, values := range form {
		if form[name] = values[:1]; values[0] == "" {
			delete(form, name)
		}
		if on, err := strconv.ParseBool(values[0]); err == nil && slices.Contains(etcdBooleans, name) {
			form.Set(name, strconv.FormatBool(on))
		}
	}
	return form.Encode()
}

package openapitest

import (
	"net/http"
	"net/url"
	"path"
	"regexp"
	"strings"
	"sync"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/getkin/kin-openapi/routers/gorillamux"

	"github.com/witan-kv/witan/openapi"
)

const flatKeys = "/v3/keys"

// loadRouter returns a router from requests to operations. It uses a copy of the document whose
// responses allow no unknown fields.
var loadRouter = sync.OnceValues(func() (routers.Router, error) {
	for _, opaque := range []string{"application/zstd", "text/html", "text/css", "text/javascript", "text/event-stream", "image/svg+xml"} {
		openapi3filter.RegisterBodyDecoder(opaque, openapi3filter.FileBodyDecoder)
	}
	// OpenAPI allows no slash in a path parameter, but keys and the console's files have them.
	text := strings.NewReplacer("/{key}:", "/{key:.*}:", "/ui/{file}:", "/ui/{file:.+}:").Replace(openapi.YAML())
	doc, err := openapi3.NewLoader().LoadFromData([]byte(text))
	if err != nil {
		return nil, err
	}
	for _, item := range doc.Paths.Map() {
		for _, op := range item.Operations() {
			for _, response := range op.Responses.Map() {
				if media := response.Value.Content["application/json"]; media != nil {
					forbidUnknownFields(media.Schema)
				}
			}
		}
	}
	return gorillamux.NewRouter(doc)
})

// OperationID returns the ID of the operation that a request is for, or "" if the document has none.
func OperationID(req Request) string {
	router, err := loadRouter()
	r, ok := req.normalized()
	if err != nil || !ok {
		return ""
	}
	route, _, err := router.FindRoute(r)
	if err != nil {
		return ""
	}
	return route.Operation.OperationID
}

func forbidUnknownFields(ref *openapi3.SchemaRef) {
	if ref == nil || ref.Value.AdditionalProperties.Has != nil { // this also ends the recursion of Node
		return
	}
	s := ref.Value
	if len(s.Properties) > 0 && s.AdditionalProperties.Schema == nil {
		s.AdditionalProperties.Has = new(false)
	}
	forbidUnknownFields(s.Items)
	forbidUnknownFields(s.AdditionalProperties.Schema)
	for _, alternative := range s.OneOf {
		forbidUnknownFields(alternative)
	}
	for _, property := range s.Properties {
		forbidUnknownFields(property)
	}
}

// hasNames matches the paths that the server routes as they were sent, because they have names that clients choose.
var hasNames = regexp.MustCompile(`^/v2/((locks|elections|barriers|queues|topics)/|services/[^/]+/[^/]+$)`)

// routedURL returns the path of u as the server routes it, with another query.
func routedURL(u *url.URL, query string) *url.URL {
	if hasNames.MatchString(u.Path) {
		return &url.URL{Path: u.Path, RawPath: u.RawPath, RawQuery: query}
	}
	return &url.URL{Path: cleanPath(u.Path), RawQuery: query}
}

// cleanPath cleans a path as the server does: ".." never leads out of a key.
func cleanPath(p string) string {
	if key, ok := strings.CutPrefix(p, flatKeys+"/"); ok && key != "" {
		return flatKeys + "/key" // it may be any bytes
	}
	for _, prefix := range []string{"/v2/changes/", "/v2/forget/", "/v2/undo/"} {
		if strings.HasPrefix(p, prefix) {
			return prefix + "key" // it may be the root
		}
	}
	for _, prefix := range []string{"/v2/keys/", "/v2/history/", "/v2/settings/"} {
		if key, ok := strings.CutPrefix(p, prefix); ok {
			return path.Join(prefix, path.Clean("/"+key))
		}
	}
	clean := path.Clean("/" + p)
	if strings.HasSuffix(p, "/") && (clean == "/docs" || clean == "/ui" || clean == "/v2/members/leader") { // only there the slash matters
		clean += "/"
	}
	for _, old := range []string{"/v3beta/", "/v3alpha/"} {
		if call, ok := strings.CutPrefix(clean, old); ok {
			return "/v3/" + call
		}
	}
	return clean
}

// IsQuirk reports whether an operation is served because etcd serves it, and
// is left out of the document because nobody should use it. A POST below
// /v2/members ignores the rest of its path; the other methods take "leader"
// for an id, or try to read an id, and find nothing.
func IsQuirk(method, path string) bool {
	switch {
	case !strings.HasPrefix(path, "/v2/members/"):
		return false
	case strings.HasSuffix(path, "/leader"):
		return method != http.MethodGet && method != http.MethodHead
	}
	return method != http.MethodPut && method != http.MethodDelete
}

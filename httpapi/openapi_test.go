package httpapi_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/go-chi/chi/v5"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/v2api"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/openapi"
	"github.com/witan-kv/witan/openapi/openapitest"
)

func TestDocumentIsValid(t *testing.T) {
	doc := loadDocument(t)
	if err := doc.Validate(t.Context()); err != nil {
		t.Error(err)
	}
	again, err := openapi3.NewLoader().LoadFromData([]byte(openapi.JSON()))
	if err != nil || again.Paths.Len() != doc.Paths.Len() {
		t.Errorf("as JSON: %d paths, want %d; %v", again.Paths.Len(), doc.Paths.Len(), err)
	}
}

// TestDocumentHasEveryRoute walks the routes of the server and the operations of
// the document. A method is there if it is not answered with 405.
func TestDocumentHasEveryRoute(t *testing.T) {
	doc := loadDocument(t)
	m := newMember(t)
	m.fail(errors.New("nothing is to be done"))
	server := httpapi.NewServer(m, httpapi.Config{Pprof: true})
	handler := server.Handler()
	patterns := map[string][]string{ // chi's pattern to the document's paths
		"/v2/history/*": {"/v2/history/{key}"},
		"/v2/changes/*": {"/v2/changes/{key}"},
		"/v2/forget/*":  {"/v2/forget/{key}"},
		"/v2/undo/*":    {"/v2/undo/{key}"},
		"/v2/keys":      {"/v2/keys", "/v2/keys/{key}"},
		"/v2/members/*": {"/v2/members/{id}", "/v2/members/leader"},

		"/v2/settings/*":      {"/v2/settings/{key}"},
		"/v2/services/*":      {"/v2/services/{name}"},
		"/v2/barriers/{name}": {"/v2/barriers/{barrier}"},

		"/ui/*":            {"/ui/", "/ui/{file}"},
		"/debug/pprof/*":   {"/debug/pprof/{profile}"},
		"/v2/auth/users/*": {"/v2/auth/users/{name}"},
		"/v2/auth/roles/*": {"/v2/auth/roles/{name}"},

		"/v3/keys": {"/v3/keys", "/v3/keys/{key}"},
		"/v3/*":    {"/v3/{call}", "/v3beta/{call}", "/v3alpha/{call}"},
	}
	var served []string
	err := chi.Walk(server.Routes(), func(_, pattern string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		paths := patterns[pattern]
		if row := route.Named(pattern); paths == nil && !isUnimplemented(row) && !explainsWrongPath(row) {
			paths = []string{pattern}
		}
		for _, path := range paths {
			if doc.Paths.Value(path) == nil {
				t.Errorf("%s is served, but the document lacks it", path)
			}
			if !slices.Contains(served, path) {
				served = append(served, path)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for path, item := range doc.Paths.Map() {
		if !slices.Contains(served, path) {
			t.Errorf("the document has %s, which is not served", path)
		}
		target := strings.NewReplacer("{key}", "a", "{id}", "1").Replace(path)
		if path == route.Traffic {
			target += "?duration=0" // rejected at once
		}
		for _, method := range []string{"GET", "HEAD", "POST", "PUT", "DELETE", "PATCH"} {
			if path == route.V3Keys && method == "PUT" || route.Named(path).Call != "" && (method == "GET" || method == "HEAD") {
				continue // the handler rejects these, with a better reason than 405 or as etcd does
			}
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, target, nil))
			if has, does := item.GetOperation(method) != nil, w.Code != http.StatusMethodNotAllowed; has != does && !openapitest.IsQuirk(method, path) {
				t.Errorf("%s %s: in the document %v, served %v (%d)", method, path, has, does, w.Code)
			}
		}
	}
}

// explainsWrongPath reports whether a row, such as /v2/locks/*, has no operation and only gives errors.
func explainsWrongPath(row *route.Route) bool {
	return row.Methods == "" && row.Pattern == row.Label+"/*"
}

func TestDocumentHasEveryParameter(t *testing.T) {
	doc := loadDocument(t)
	documented := map[string]bool{} // in the query or the form of an operation
	for _, item := range doc.Paths.Map() {
		for _, op := range item.Operations() {
			for _, p := range slices.Concat(item.Parameters, op.Parameters) {
				if p.Value.In == openapi3.ParameterInQuery {
					documented[p.Value.Name] = true
				}
			}
			if op.RequestBody == nil {
				continue
			}
			if form := op.RequestBody.Value.Content["application/x-www-form-urlencoded"]; form != nil {
				for name := range form.Schema.Value.Properties {
					documented[name] = true
				}
			}
		}
	}
	for _, name := range v2api.ParameterNames() {
		if !documented[name] {
			t.Errorf("the server parses %q, but no operation of the document has it", name)
		}
	}
}

func TestDocumentIsServed(t *testing.T) {
	address := apitest.Serve(t, newMember(t), httpapi.Config{})
	for target, want := range map[string]string{"/openapi.yaml": openapi.YAML(), "/openapi.json": openapi.JSON(), "/openapi-app.json": openapi.AppJSON()} {
		if resp, body := apitest.Request(t, address, "GET", target, ""); resp.StatusCode != http.StatusOK || body != want {
			t.Errorf("%s: %s, %d bytes, want %d", target, resp.Status, len(body), len(want))
		}
	}
}

// A page of an allowed origin can send and read every header that the document describes.
func TestCORSCoversDocumentedHeaders(t *testing.T) {
	doc := loadDocument(t)
	h := http.Header{}
	httpserver.CORS{"*"}.Allow(h, &http.Request{})
	missing := map[string]string{}
	expect := func(list, name string) {
		if !slices.Contains(strings.Split(strings.ToLower(h.Get(list)), ", "), strings.ToLower(name)) {
			missing[name] = list
		}
	}
	for _, path := range doc.Paths.Map() {
		for _, op := range path.Operations() {
			for _, p := range slices.Concat(path.Parameters, op.Parameters) {
				if p.Value.In == openapi3.ParameterInHeader {
					expect("Access-Control-Allow-Headers", p.Value.Name)
				}
			}
			for _, r := range op.Responses.Map() {
				for name := range r.Value.Headers {
					expect("Access-Control-Expose-Headers", name)
				}
			}
		}
	}
	for _, forBrowser := range []string{"Content-Security-Policy", "X-Content-Type-Options", "Location"} {
		delete(missing, forBrowser)
	}
	for name, list := range missing {
		t.Errorf("%s lacks %s", list, name)
	}
}

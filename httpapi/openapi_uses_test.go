package httpapi_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/route"
)

// TestDocumentHasTheOptionsOfEachUse asks each handler what it takes, by sending what it must reject.
func TestDocumentHasTheOptionsOfEachUse(t *testing.T) {
	m := newMember(t)
	m.fail(errors.New("nothing is to be done"))
	address := apitest.Serve(t, m, httpapi.Config{})
	uses := regexp.MustCompile(`^/v2/(locks|elections|barriers|queues|topics|services/.+/)`)
	asked := 0
	for path, item := range loadDocument(t).Paths.Map() {
		for method, op := range item.Operations() {
			if method == http.MethodHead || !uses.MatchString(path) {
				continue // HEAD has the parameters of GET, and no body that could name them
			}
			asked++
			parameters := slices.Concat(item.Parameters, op.Parameters)
			target, want := exampleTarget(path, parameters)
			cause := func(query, body string, headers ...string) string {
				if ok := op.Responses.Status(http.StatusOK); ok != nil && ok.Value.Content["text/event-stream"] != nil && query != "" {
					headers = append(headers, "Accept: text/event-stream") // a stream takes the most
				}
				_, text := apitest.Request(t, address, method, target+query, body, headers...)
				var e struct{ Cause string }
				if err := json.Unmarshal([]byte(text), &e); err != nil {
					t.Fatalf("%s: %q: %v", op.OperationID, text, err)
				}
				return e.Cause
			}

			var valid []byte // a batch reads its body before its options
			if strings.Contains(path, "/batch/") && op.RequestBody != nil {
				valid, _ = json.Marshal(op.RequestBody.Value.Content["application/json"].Schema.Value.Example)
			}
			rejection := cause("&unknown=1", string(valid))
			_, list, _ := strings.Cut(rejection, "which takes ")
			got := slices.DeleteFunc(strings.Split(list, ", "), func(name string) bool { return name == "none" })
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Errorf("%s: the document has the parameters %q, but the server says: %s", op.OperationID, want, rejection)
			}
			if has, takes := op.RequestBody != nil, !strings.Contains(cause("", "{}"), "takes no body"); has != takes {
				t.Errorf("%s: a body is in the document %v, taken %v", op.OperationID, has, takes)
			}
			has := parameters.GetByInAndName(openapi3.ParameterInHeader, route.HeaderIdempotencyKey) != nil
			if reads := strings.Contains(cause("", string(valid), route.HeaderIdempotencyKey+": "+strings.Repeat("k", 256)), route.HeaderIdempotencyKey); has != reads {
				t.Errorf("%s: %s is in the document %v, read %v", op.OperationID, route.HeaderIdempotencyKey, has, reads)
			}
		}
	}
	if asked == 0 {
		t.Errorf("no path matches %s", uses)
	}
}

// exampleTarget returns a path and a query with the examples of the required parameters, and the sorted
// names of all parameters in the query.
func exampleTarget(path string, parameters openapi3.Parameters) (target string, names []string) {
	query := url.Values{}
	for _, ref := range parameters {
		switch p := ref.Value; p.In {
		case openapi3.ParameterInPath:
			path = strings.Replace(path, "{"+p.Name+"}", fmt.Sprint(p.Example), 1)
		case openapi3.ParameterInQuery:
			if names = append(names, p.Name); p.Required {
				query.Set(p.Name, fmt.Sprint(p.Example))
			}
		}
	}
	slices.Sort(names)
	return path + "?" + query.Encode(), names
}

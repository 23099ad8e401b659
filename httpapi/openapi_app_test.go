package httpapi_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/getkin/kin-openapi/routers/gorillamux"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/openapi"
)

// appRequest is a step of appRequests. $id, $view and $position stand for the last such field in a response.
type appRequest struct {
	line   string
	body   string
	status int
}

// appRequests uses every operation, parameter and response of the document for applications.
var appRequests = []appRequest{
	{"POST /v2/batch", `{"ops":[{"op":"set","key":"/a/b","value":"1","ttl":60},{"op":"create","key":"/c","value":"2"}]}`, 200},
	{"POST /v2/batch", `{"ops":[{"op":"create","key":"/c","value":"3"}]}`, 412},
	{"GET /v2/keys/a?recursive=true&quorum=true", "", 200},
	{"DELETE /v2/keys/c?prevValue=2&prevIndex=0", "", 200},
	{"DELETE /v2/keys/a?recursive=true", "", 200},
	{"GET /v2/keys/a", "", 404},
	{"GET /v2/events?prefix=/a&since=1&limit=10", "", 200},
	{"GET /v2/events?wait=true&timeout=1s", "", 200},

	{"PUT /v2/settings/web?dryRun=true", `{"db":{"port":5432},"/api/":true}`, 200},
	{"PUT /v2/settings/web?view=$view&prune=true", `{"color":"blue"}`, 200},
	{"GET /v2/settings/web?wait=true&view=$view&timeout=1s", "", 200},

	{"PUT /v2/services/web/a?ttl=1m", `{"address":"10.0.0.5:80","tags":["eu"],"meta":{"zone":"a"}}`, 201},
	{"PUT /v2/services/web/a", `{}`, 200},
	{"PATCH /v2/services/web/a", `{"weight":0,"meta":{"zone":null}}`, 200},
	{"GET /v2/services?tag=eu", "", 200},
	{"GET /v2/services/web?tag=eu&wait=true&view=$view&timeout=1s", "", 200},
	{"DELETE /v2/services/web/a", "", 200},

	{"POST /v2/locks/a?ttl=1m&limit=1", "", 201},
	{"POST /v2/locks/a?wait=true&timeout=1s", "", 409},
	{"GET /v2/locks/a", "", 200},
	{"PUT /v2/locks/a/$id?ttl=2m", "", 200},
	{"DELETE /v2/locks/a/$id", "", 200},

	{"GET /v2/elections/a?wait=true&token=0&timeout=1s", "", 200},
	{"POST /v2/elections/a?ttl=1m", `{"host":"a"}`, 201},
	{"POST /v2/elections/a?wait=true&timeout=1s", `{}`, 409},
	{"GET /v2/elections/a", "", 200},
	{"PUT /v2/elections/a/$id?ttl=2m", "", 200},
	{"DELETE /v2/elections/a/$id", "", 200},

	{"POST /v2/queues/a/batch/claims?count=1&wait=true&timeout=1s", "", 204},
	{"POST /v2/queues/a/batch/jobs?delay=1s&maxDepth=10", `{"jobs":[{"valueBase64":"/w=="}]}`, 201},
	{"POST /v2/queues/a/batch/claims?maxTries=5&ttl=1m&wait=true", "", 201},
	{"PUT /v2/queues/a/claims/$id?ttl=2m", "", 200},
	{"DELETE /v2/queues/a/claims/$id?unused=true", "", 200},
	{"POST /v2/queues/a/batch/claims", "", 201},
	{"DELETE /v2/queues/a/claims/$id?retry=0", "", 200},
	{"POST /v2/queues/a/batch/claims", "", 201},
	{"DELETE /v2/queues/a/claims/$id?fail=broken", "", 200},
	{"GET /v2/queues/a", "", 200},

	{"PUT /v2/topics/a/subscribers/b?position=0", "", 200},
	{"POST /v2/topics/a/messages?keep=1h", `{"version":"1.4"}`, 201},
	{"GET /v2/topics/a/messages?subscriber=b&limit=10", "", 200},
	{"GET /v2/topics/a/messages?after=$position&wait=true&timeout=1s", "", 200},
}

func TestDocumentForApplications(t *testing.T) {
	t.Parallel()
	doc, err := openapi3.NewLoader().LoadFromData([]byte(openapi.AppJSON()))
	if err != nil {
		t.Fatal(err)
	}
	if err := doc.Validate(t.Context()); err != nil {
		t.Error(err)
	}
	router, err := gorillamux.NewRouter(doc)
	if err != nil {
		t.Fatal(err)
	}
	c := appClient{router: router, fields: map[string]string{}, used: map[string]bool{}}
	simtest.Run(t, func(t *testing.T) {
		address := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{})
		for i, step := range appRequests {
			c.send(t, address, step, strconv.Itoa(i))
		}
	})

	for _, op := range operationsOf(doc) {
		var parts []string
		for _, p := range op.Parameters {
			parts = append(parts, p.Value.Name)
		}
		for status := range op.Responses.Map() {
			if !strings.HasSuffix(status, "XX") {
				parts = append(parts, status)
			}
		}
		for _, part := range parts {
			if !c.used[op.OperationID+" "+part] {
				t.Errorf("appRequests lacks %s with %s", op.OperationID, part)
			}
		}
	}
}

// Most generated clients reject a response that has a field or an enum value which their document lacks.
func TestDocumentForApplicationsLetsResponsesGrow(t *testing.T) {
	doc, err := openapi3.NewLoader().LoadFromData([]byte(openapi.AppJSON()))
	if err != nil {
		t.Fatal(err)
	}
	for name, body := range map[string]string{
		"Event":       `{"action":"later","later":1,"node":{"later":1}}`,
		"ServiceList": `{"index":1,"view":"","apis":["v4"],"services":[],"skipped":[]}`,
		"Contender":   `{"id":"","ttl":1,"token":1,"key":"","check":{"op":"check","key":"","later":1}}`,
	} {
		var value any
		if err := json.Unmarshal([]byte(body), &value); err != nil {
			t.Fatal(err)
		}
		schema := doc.Components.Schemas[name].Value
		if err := schema.VisitJSON(value); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if schema.AdditionalProperties.Has == nil {
			t.Errorf("%s does not allow other fields explicitly", name)
		}
	}
}

// appClient sends requests, and compares them and their responses with the document for applications.
type appClient struct {
	router routers.Router
	fields map[string]string // the values of $id, $view and $position
	used   map[string]bool   // an operation's ID with one of its parameters or statuses
}

var (
	appVariable = regexp.MustCompile(`\$[a-z]+`)
	appField    = regexp.MustCompile(`"(id|view|position)":"([^"]*)"`)
)

// send adds the idempotency key if the operation takes one.
func (c appClient) send(t *testing.T, address string, step appRequest, idempotencyKey string) {
	t.Helper()
	line := appVariable.ReplaceAllStringFunc(step.line, func(name string) string { return c.fields[name[1:]] })
	method, target, _ := strings.Cut(line, " ")
	r := httptest.NewRequestWithContext(t.Context(), method, target, strings.NewReader(step.body))
	r.Header.Set("Content-Type", "application/json")
	found, pathParams, err := c.router.FindRoute(r)
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	op := found.Operation
	headers := []string{"Content-Type: application/json", "Accept: application/json"}
	for _, p := range op.Parameters {
		name := p.Value.Name
		if name == route.HeaderIdempotencyKey {
			headers = append(headers, name+": "+idempotencyKey)
		}
		if p.Value.In != openapi3.ParameterInQuery || r.URL.Query().Has(name) {
			c.used[op.OperationID+" "+name] = true
		}
	}
	options := &openapi3filter.Options{AuthenticationFunc: openapi3filter.NoopAuthenticationFunc, IncludeResponseStatus: true}
	in := &openapi3filter.RequestValidationInput{Request: r, PathParams: pathParams, Route: found, Options: options}
	if err := openapi3filter.ValidateRequest(t.Context(), in); err != nil {
		t.Errorf("%s: %v", line, err)
	}

	resp, body := apitest.Request(t, address, method, target, step.body, headers...)
	if resp.StatusCode != step.status {
		t.Fatalf("%s: got %d %s, want %d", line, resp.StatusCode, body, step.status)
	}
	c.used[op.OperationID+" "+strconv.Itoa(step.status)] = true
	err = openapi3filter.ValidateResponse(t.Context(), &openapi3filter.ResponseValidationInput{
		RequestValidationInput: in, Options: options,
		Status: resp.StatusCode, Header: resp.Header, Body: io.NopCloser(strings.NewReader(body)),
	})
	if err != nil {
		t.Errorf("%s: %v", line, err)
	}
	if resp.StatusCode < http.StatusBadRequest {
		for _, field := range appField.FindAllStringSubmatch(body, -1) {
			c.fields[field[1]] = field[2]
		}
	}
}

package httpapi_test

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/openapi/openapitest"
)

// exampleNotes has the operations whose example does not simply succeed. A HEAD has the note of its GET.
var exampleNotes = map[string]struct {
	typed     map[string]any // parameters in place of their examples
	after     string         // operations that create what the example names
	rejection string         // a part of the error, if the example cannot succeed on one new member
}{
	"putRoot":    {rejection: "Root is read only"},
	"deleteRoot": {rejection: "Root is read only"},
	"getV3":      {rejection: "Method Not Allowed"},
	"getV3beta":  {rejection: "Method Not Allowed"},
	"getV3alpha": {rejection: "Method Not Allowed"},
	"postV3":     {rejection: "key is not provided"}, // it has no body

	"createInOrder": {typed: map[string]any{"key": "example-jobs"}}, // as /docs/ has it
	"awaitBarrier":  {typed: map[string]any{"count": 1}},

	"deleteFlatKey": {after: "putFlatKey"},
	"finishJob":     {after: "addJob claimJob"},
	"cancelJob":     {after: "addJob"},
	"v3RoleGet":     {after: "v3RoleAdd"},
	"v3UserGet":     {after: "v3UserAdd"},

	"enableAuth":     {rejection: "No root user"},
	"disableAuth":    {rejection: "already disabled"},
	"v3AuthEnable":   {rejection: "root user does not exist"},
	"v3Authenticate": {rejection: "not enabled"},

	// On a cluster in use, a success would do harm.
	"drainHost":    {rejection: "no instance is registered"},
	"undrainHost":  {rejection: "not drained"},
	"forget":       {rejection: "knows no past"},
	"addMember":    {rejection: "PORT"},
	"updateMember": {rejection: "PORT"},
	"v3MemberAdd":  {rejection: "invalid"},

	// The server chooses these ids, and sends no Location for them.
	"retryFailedJob":  {rejection: "Key not found"},
	"dropFailedJob":   {rejection: "Key not found"},
	"removeMember":    {rejection: "No such member"},
	"v3MemberUpdate":  {rejection: "member not found"},
	"v3MemberPromote": {rejection: "member not found"},
	"v3MemberRemove":  {rejection: "member not found"},
	"v3MoveLeader":    {rejection: "bad leader transferee"},
	"v3LeaseRevoke":   {rejection: "lease not found"},
	"v3KVLeaseRevoke": {rejection: "lease not found"},
	"undo":            {rejection: "no change with index"},
	"undoWhole":       {rejection: "no change with index"},
	"undoV3":          {rejection: "no change with index"},
	"v3Proclaim":      {rejection: "not leader"},
}

// TestDocumentedExamples sends each operation as /docs/ and many generated clients do: with all its defaults and
// examples. The operation must succeed, and the document must describe the response.
//
// The network is simulated, so the addresses in the examples lead nowhere.
func TestDocumentedExamples(t *testing.T) {
	t.Parallel()
	operations := operationsOf(loadDocument(t))
	for id := range exampleNotes {
		if operations[id].Operation == nil {
			t.Errorf("there is a note for %s, but no such operation", id)
		}
	}
	simtest.Run(t, func(t *testing.T) {
		c := exampleClient{t: t, address: apitest.Serve(t, apitest.V3Node(t), httpapi.Config{Pprof: true}), created: map[string]string{}}
		for _, op := range slices.SortedFunc(maps.Values(operations), writesFirst) {
			note := exampleNotes[op.OperationID]
			if op.method == http.MethodHead {
				note = exampleNotes[op.item.Get.OperationID]
			}
			for id := range strings.FieldsSeq(note.after) {
				c.send(operations[id])
			}
			status, body := c.send(op)
			if rejected := status >= http.StatusBadRequest; rejected != (note.rejection != "") ||
				op.method != http.MethodHead && !strings.Contains(body, note.rejection) {
				t.Errorf("%s: got %d %.200s; mend its examples, or its row in exampleNotes", op.OperationID, status, body)
			}
		}
	})
}

// TestDocumentedExamplesAreHarmless checks what /docs/ fills in. Somebody will press Execute on a cluster in use.
func TestDocumentedExamplesAreHarmless(t *testing.T) {
	t.Parallel()
	named := regexp.MustCompile(`\{(key|name|barrier)\}`)
	for id, op := range operationsOf(loadDocument(t)) {
		if op.method == http.MethodGet || op.method == http.MethodHead {
			continue
		}
		target := exampleClient{t: t}.request(op).Target
		if named.MatchString(op.path) && !strings.Contains(target, "/example") {
			t.Errorf("%s writes to a name that a real program may use: %s", id, target)
		}
		if strings.Contains(op.path, "/undo") && !strings.Contains(target, "dryRun=true") {
			t.Errorf("%s reverts somebody's change: %s", id, target)
		}
	}
}

type documentedOperation struct {
	*openapi3.Operation
	item         *openapi3.PathItem
	method, path string
}

// operationsOf returns the operations by their ids.
func operationsOf(doc *openapi3.T) map[string]documentedOperation {
	all := map[string]documentedOperation{}
	for pattern, item := range doc.Paths.Map() {
		for method, op := range item.Operations() {
			all[op.OperationID] = documentedOperation{op, item, method, pattern}
		}
	}
	return all
}

// writesFirst orders operations so that most find what they name.
func writesFirst(a, b documentedOperation) int {
	rank := func(op documentedOperation) int {
		methods := []string{"POST", "PUT", "PATCH", "GET", "HEAD", "DELETE"}
		return slices.Index(methods, op.method)
	}
	return cmp.Or(rank(a)-rank(b), strings.Compare(a.path, b.path))
}

// exampleClient sends examples. In place of an {id}, which the server chooses, it follows the last Location.
type exampleClient struct {
	t       *testing.T
	address string
	created map[string]string // paths, by their directories
}

// send returns the body of the response, or the first message of a stream.
func (c exampleClient) send(op documentedOperation) (status int, body string) {
	req := c.request(op)
	conn := apitest.OpenConn(c.t, c.address)
	defer conn.HangUp()
	resp, err := conn.Do(req.Method, req.Target, req.Body, req.Header)
	if err != nil {
		c.t.Errorf("%s: %v", op.OperationID, err)
		return 0, ""
	}
	var text []byte
	if route.Named(op.path).Streams {
		text, err = bufio.NewReader(resp.Body).ReadBytes('\n')
	} else {
		text, err = io.ReadAll(resp.Body)
	}
	if err = errors.Join(err, apitest.CheckDocumented(req, resp, text)); err != nil {
		c.t.Errorf("%s: %v", op.OperationID, err)
	}
	target, _, _ := strings.Cut(req.Target, "?")
	resp.Request.URL = &url.URL{Path: target}
	if location, err := resp.Location(); err == nil {
		c.created[path.Dir(location.Path)] = location.Path
	}
	return resp.StatusCode, string(text)
}

func (c exampleClient) request(op documentedOperation) openapitest.Request {
	req, query := openapitest.Request{Method: op.method, Target: op.path}, url.Values{}
	parameters := slices.Concat(op.Parameters, op.item.Parameters)
	for _, ref := range parameters {
		p := ref.Value
		switch value := cmp.Or(exampleNotes[op.OperationID].typed[p.Name], p.Example, p.Schema.Value.Example, p.Schema.Value.Default); {
		case value == nil && p.Required:
			c.t.Errorf("%s: the parameter %s needs an example", op.OperationID, p.Name)
		case value == nil:
		case p.In == openapi3.ParameterInPath:
			req.Target = strings.Replace(req.Target, "{"+p.Name+"}", url.PathEscape(fmt.Sprint(value)), 1)
		case p.In == openapi3.ParameterInHeader:
			req.Header = append(req.Header, fmt.Sprint(p.Name, ": ", value))
		default:
			query.Set(p.Name, fmt.Sprint(value))
		}
	}
	if strings.HasSuffix(op.path, "/{id}") {
		req.Target = cmp.Or(c.created[path.Dir(req.Target)], req.Target)
	}
	req.Target += "?" + query.Encode()
	if op.RequestBody != nil {
		var mediaType string
		mediaType, req.Body = c.body(op)
		req.Header = append(req.Header, "Content-Type: "+mediaType)
	}
	return req
}

// body returns the first example of the request's body. Only a message without fields needs no example,
// because /docs/ would invent a value for each field.
func (c exampleClient) body(op documentedOperation) (mediaType, text string) {
	content := op.RequestBody.Value.Content
	for _, mediaType := range slices.Sorted(maps.Keys(content)) {
		media := content[mediaType]
		example := cmp.Or(media.Example, media.Schema.Value.Example)
		if names := slices.Sorted(maps.Keys(media.Examples)); len(names) > 0 {
			example = media.Examples[names[0]].Value.Value
		}
		switch {
		case example == nil:
		case mediaType == "application/json":
			encoded, _ := json.Marshal(example) // it was decoded from JSON
			return mediaType, string(encoded)
		case mediaType == "application/x-www-form-urlencoded":
			form := url.Values{}
			for name, value := range example.(map[string]any) {
				form.Set(name, fmt.Sprint(value))
			}
			return mediaType, form.Encode()
		default:
			return mediaType, fmt.Sprint(example)
		}
	}
	if media := content["application/json"]; media == nil || len(media.Schema.Value.Properties) > 0 {
		c.t.Errorf("%s: the body needs an example", op.OperationID)
	}
	return "application/json", "{}"
}

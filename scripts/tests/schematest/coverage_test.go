package schematest

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/witan-kv/witan/openapi"
)

// The least that a run must test. Both leave a margin, because the member's IDs and timing influence the requests.
const (
	minResponses = 20_000
	// Not all operations can succeed: some always fail, and others need state that the fuzzer rarely creates.
	minSucceededPercent = 80
)

// aliases are the operations below /v3beta and /v3alpha. openapitest counts their requests as those of /v3.
var aliases = []string{"postV3beta", "getV3beta", "headV3beta", "postV3alpha", "getV3alpha", "headV3alpha"}

// operations returns the operations of the document by their IDs.
func operations(t *testing.T) map[string]*openapi3.Operation {
	t.Helper()
	doc, err := openapi3.NewLoader().LoadFromData([]byte(openapi.YAML()))
	if err != nil {
		t.Fatal(err)
	}
	byID := map[string]*openapi3.Operation{}
	for _, item := range doc.Paths.Map() {
		for _, op := range item.Operations() {
			byID[op.OperationID] = op
		}
	}
	return byID
}

// fuzzedOperations returns the IDs of the operations that a run must reach, sorted.
func fuzzedOperations(t *testing.T) []string {
	t.Helper()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(operations(t))), func(id string) bool {
		return leftOut[id] != "" || slices.Contains(aliases, id)
	})
}

// shortfalls says where a finished run has tested too little.
func (p *proxy) shortfalls(ids []string) []string {
	var found []string
	for _, id := range ids {
		if p.checked[id] == 0 {
			found = append(found, id+" was never reached")
		}
	}
	// An operation that has rejected every request has shown only its validation.
	neverSucceeded := p.neverSucceeded(ids)
	if percent := 100 * (len(ids) - len(neverSucceeded)) / len(ids); percent < minSucceededPercent {
		found = append(found, fmt.Sprintf("only %d%% of the operations succeeded; these never did: %s", percent, neverSucceeded))
	}
	if total := p.total(); total < minResponses {
		found = append(found, fmt.Sprintf("only %d responses were checked, want at least %d", total, minResponses))
	}
	return found
}

func (p *proxy) neverSucceeded(ids []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return p.succeeded[id] > 0 })
}

// total returns the number of responses that a finished run has checked.
func (p *proxy) total() int {
	total := 0
	for _, count := range p.checked {
		total += count
	}
	return total
}

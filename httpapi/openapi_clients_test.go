package httpapi_test

import (
	"net/http"
	"regexp"
	"strconv"
	"testing"

	"github.com/witan-kv/witan/openapi"
	"github.com/witan-kv/witan/openapi/client/api"
	"github.com/witan-kv/witan/store"
)

// The generated client decodes every application/json response of a read as an event.
func TestGeneratedClientReadsRawValues(t *testing.T) {
	t.Parallel()
	for _, d := range memberAndGateway(t, 0) {
		transport := &http.Transport{}
		t.Cleanup(transport.CloseIdleConnections)
		c, err := api.NewClientWithResponses("http://"+d.address, api.WithHTTPClient(&http.Client{Transport: transport}))
		if err != nil {
			t.Fatal(err)
		}
		for _, value := range []string{"5432", "true", "null", `"a"`, "[1]", `{"node":1}`, `{"action":"get"}`, "text", "\xff", ""} {
			set(d.member, "/a", value)
			resp, err := c.GetKeyWithResponse(t.Context(), "a", &api.GetKeyParams{Raw: new(true)})
			if err != nil || string(resp.Body) != value || resp.JSON200 != nil {
				t.Errorf("%s: %q: %+v, %v", d.name, value, resp, err)
			}
		}
	}
}

// The document's table has the error codes that the server has, and no others.
func TestDocumentHasEveryErrorCode(t *testing.T) {
	listed := make(map[int]bool)
	for _, row := range regexp.MustCompile(`(?m)^    \| ([\d, ]+) \|`).FindAllStringSubmatch(openapi.YAML(), -1) {
		for _, digits := range regexp.MustCompile(`\d+`).FindAllString(row[1], -1) {
			code, _ := strconv.Atoi(digits)
			listed[code] = true
		}
	}
	for code := range 1000 {
		if exists := (&store.Error{Code: store.Code(code)}).Message() != ""; exists != listed[code] {
			t.Errorf("code %d: exists %v, in the document %v", code, exists, listed[code])
		}
	}
}

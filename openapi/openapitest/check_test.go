package openapitest_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/openapi/openapitest"
)

func TestCheckFindsDrift(t *testing.T) {
	const event = `{"action":"set","node":{"key":"/a/b","value":"1"}}`
	for _, tt := range []struct {
		name, target, form string
		status             int
		header, body, want string
	}{
		{"as documented", "/v2/keys/a/b?ttl=", "value=1", 201, "X-Etcd-Index", event, ""},
		{"a refused request may be anything", "/v2/keys/a?ttl=x", "", 400, "X-Etcd-Index", `{"errorCode":202,"message":"","index":0}`, ""},
		{"etcd's spelling of a boolean", "/v2/keys/a?prevExist=False", "dir=1", 201, "X-Etcd-Index", event, ""},
		{"no boolean", "/v2/keys/a?prevExist=no", "", 201, "X-Etcd-Index", event, `"prevExist"`},
		{"route", "/v2/other", "", 200, "X-Etcd-Index", event, "no matching operation"},
		{"query", "/v2/keys/a?ttl=x", "", 200, "X-Etcd-Index", event, `"ttl"`},
		{"status", "/v2/keys/a", "", 202, "X-Etcd-Index", event, "lacks this status"},
		{"header", "/v2/keys/a", "", 200, "X-Witan-New", event, "X-Witan-New"},
		{"field", "/v2/keys/a", "", 200, "X-Etcd-Index", `{"action":"set","node":{"colour":1}}`, `"colour"`},
		{"type", "/v2/keys/a", "", 200, "X-Etcd-Index", `{"action":"set","node":{"ttl":"1"}}`, "must be an integer"},
	} {
		err := openapitest.Check(
			openapitest.Request{Method: http.MethodPut, Target: tt.target, Body: tt.form},
			openapitest.Response{Status: tt.status, Header: http.Header{"Content-Type": {"application/json"}, tt.header: {"1"}}, Body: []byte(tt.body)})
		if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %q", tt.name, err, tt.want)
		}
	}
}

func TestCheckResponseIgnoresTheRequest(t *testing.T) {
	req := openapitest.Request{Method: http.MethodGet, Target: "/livez?verbose=maybe"}
	resp := openapitest.Response{Status: 200, Header: http.Header{"Content-Type": {"application/json"}}, Body: []byte(`{"status":"ok"}`)}
	if openapitest.Check(req, resp) == nil {
		t.Error("Check accepts the request")
	}
	if err := openapitest.CheckResponse(req, resp); err != nil {
		t.Error(err)
	}
	resp.Status = http.StatusAccepted
	if openapitest.CheckResponse(req, resp) == nil {
		t.Error("CheckResponse accepts an undescribed status")
	}
}

func TestCheckFindsUnknownFieldsInOneOf(t *testing.T) {
	for body, valid := range map[string]bool{
		`[{"targets":[],"labels":{}}]`:            true,
		`[{"targets":[],"labels":{},"colour":1}]`: false,
	} {
		err := openapitest.Check(
			openapitest.Request{Method: http.MethodGet, Target: "/v2/services?format=prometheus"},
			openapitest.Response{Status: 200, Header: http.Header{"Content-Type": {"application/json"}}, Body: []byte(body)})
		if (err == nil) != valid {
			t.Errorf("%s: got %v, want valid = %v", body, err, valid)
		}
	}
}

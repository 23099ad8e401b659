package route

import (
	"net/http"
	"net/url"
	"testing"
)

func TestOf(t *testing.T) {
	for _, tt := range []struct{ path, pattern, label string }{
		{"/v2/keys/a/../../members", Keys, "/v2/keys"},
		{"/v2/members/../keys/a", Keys, "/v2/keys"},
		{"/v2//members/1", "/v2/members/*", "/v2/members"},
		{"/docs/start.js", "/docs/{file}", "/docs"},
		{"/openapi.yaml", "/openapi.yaml", Other},
		{"/v2/stats/nothing", "", "/v2/stats"},
		{"/v2/keysfoo", "", Other},
		{"/etcdserverpb.Cluster/MemberList", "", Other},
		{"*", "", Other},
	} {
		r := &http.Request{URL: &url.URL{Path: tt.path}}
		if rt := Of(r); rt.Pattern != tt.pattern || rt.Protocol != HTTP1 || LabelOf(r) != tt.label {
			t.Errorf("%+v: got %+v, label %q", tt, rt, LabelOf(r))
		}
	}
}

// Handlers are bound by pattern, so two rows must not share one.
func TestPatternsAreUnique(t *testing.T) {
	seen := map[string]bool{}
	for _, rt := range Table {
		if seen[rt.Pattern] && rt.Pattern != "" {
			t.Errorf("%s has two rows", rt.Pattern)
		}
		seen[rt.Pattern] = true
	}
}

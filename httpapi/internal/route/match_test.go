package route

import (
	"net/http"
	"net/url"
	"testing"
)

func TestOf(t *testing.T) {
	const grpcType = "application/grpc+proto"
	for _, tt := range []struct {
		major                             int
		contentType, path, pattern, label string
		protocol                          Protocol
	}{
		{1, "", "/v2/keys/a/../../members", Keys, "/v2/keys", HTTP1},
		{1, "", "/v2/members/../keys/a", Keys, "/v2/keys", HTTP1},
		{1, "", "/v2//members/1", "/v2/members/*", "/v2/members", HTTP1},
		{1, "", "/docs/start.js", "/docs/{file}", "/docs", HTTP1},
		{1, "", "/openapi.yaml", "/openapi.yaml", Other, HTTP1},
		{1, "", "/v2/stats/nothing", "", "/v2/stats", HTTP1},
		{1, "", "/v2/keysfoo", "", Other, HTTP1},
		{1, grpcType, "/etcdserverpb.Cluster/MemberList", "", Other, HTTP1},
		{2, grpcType, "/etcdserverpb.Cluster/MemberList", "/etcdserverpb.Cluster/MemberList", "grpc", GRPC},
		{2, grpcType, "/v2/keys/a", "", "grpc", GRPC},
		{2, grpcType, "", "", "grpc", GRPC},
		{2, "", "/v2/keys/a", "", Other, HTTP2},
	} {
		r := &http.Request{ProtoMajor: tt.major, URL: &url.URL{Path: tt.path}, Header: http.Header{"Content-Type": {tt.contentType}}}
		if rt := Of(r); rt.Pattern != tt.pattern || rt.Protocol != tt.protocol || LabelOf(r) != tt.label {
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

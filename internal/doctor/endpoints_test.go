package doctor

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
)

func TestCompare(t *testing.T) {
	// An endpoint is written CLUSTER/FOUNDING/MEMBER/START/MEMBERS.
	ask := func(_ context.Context, endpoint string, _ Question) (Response, error) {
		switch endpoint {
		case "down":
			return Response{}, errors.New("refused")
		case "starting":
			return Response{Status: http.StatusServiceUnavailable}, nil
		}
		f := strings.Split(endpoint, "/")
		return Response{http.StatusOK, http.Header{"X-Etcd-Cluster-Id": {f[0]}}, fmt.Appendf(nil,
			`{"origin":{"founding":%q},"id":%q,"startTime":%q,"members":[{"id":"%s"}]}`, f[1], f[2], f[3], strings.ReplaceAll(f[4], ",", `"},{"id":"`))}, nil
	}
	for _, tt := range []struct{ name, endpoints, want string }{
		{"a stale list, and no founding", "1/f/a/1/a,b 1//c/2/a,b,c starting", "[]"},
		{"a member and its gateway", "1/f/a/1/a 1/f/a/1/a", "[]"},
		{"another cluster", "1//a/1/a,b 2//c/1/c,d,e", "2//c/1/c,d,e against 1//a/1/a,b"},
		{"another founding", "1//c/1/a,b,c 1/f/a/1/a,b,c 1/g/b/1/a,b,c", "2 different"},
		{"a clone and its original", "1/f/a/1/a 1/f/a/2/a", "2 different"},
		{"a clone and a later member", "1/f/a/1/a 1/f/b/2/a,b", "2 different"},
		{"a silent endpoint", "1/f/a/1/a down", "warning the endpoint down"},
	} {
		if got := fmt.Sprint(Findings{}.WithEndpoints(Compare(t.Context(), ask, strings.Fields(tt.endpoints)))); !strings.Contains(got, tt.want) {
			t.Errorf("%s: %s", tt.name, got)
		}
	}
}

func TestStartingEndpoint(t *testing.T) {
	ask := func(context.Context, string, Question) (Response, error) {
		return Response{Status: http.StatusServiceUnavailable, Body: []byte(`{"checks":[{"name":"started","status":"failed"}]}`)}, nil
	}
	members := []*Member{{Endpoint: "listed", err: responseError{ErrStarting}}}
	f := Findings{}.WithEndpoints(CompareWith(t.Context(), ask, []string{"listed", "stray"}, members))
	if len(f) != 1 || !strings.Contains(f[0].What, "stray is starting") {
		t.Error(f)
	}
}

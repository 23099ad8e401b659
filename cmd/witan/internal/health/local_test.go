package health

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
)

func TestOtherMachinesAloneDoNotCount(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/down") {
			http.NotFound(w, r)
			return
		}
		fmt.Fprint(w, `{"members":[{"clientURLs":["https://a:1"]},{"clientURLs":["https://b:1"]}]}`)
	}))
	defer server.Close()
	listed, up, down := server.URL, server.URL+"/up", server.URL+"/down"
	for _, tt := range []struct{ local, byDefault, want string }{
		{listed, down, listed},
		{"https://b:1", down, listed + ",https://b:1"},
		{"", up, up},
		{"", down, down},
	} {
		o := options{endpoints: config.List{tt.byDefault}, cluster: config.List{listed}}
		found := o.findLocal(t.Context(), server.Client(), func(_ context.Context, u string) bool { return u == tt.local })
		if o.endpoints.String() != tt.want || found != (tt.want != down) {
			t.Errorf("%+v: %s, %t", tt, o.endpoints, found)
		}
	}
}

func TestIsLocal(t *testing.T) {
	o := options{timeout: time.Minute}
	for endpoint, want := range map[string]bool{"https://127.0.1.1:1": true, "unixs:///s": true, "https://203.0.113.9:1": false, ":": false} {
		if o.isLocal(t.Context(), endpoint) != want {
			t.Errorf("%s: want %t", endpoint, want)
		}
	}
}

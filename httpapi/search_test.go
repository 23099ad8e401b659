package httpapi_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
)

// A long glob on long keys can take seconds while it reads little.
func TestGlobCountsAsWork(t *testing.T) {
	t.Parallel()
	m := newMember(t)
	for i := range 4 {
		apitest.SetKey(t, m, fmt.Sprint("/", i, strings.Repeat("a", 30_000)), "")
	}
	h := httpapi.NewServer(m, httpapi.Config{}).Handler()
	for length, endsEarly := range map[int]bool{10: false, 1000: true} {
		w := direct(h, "GET", "/v2/search?match=glob&q="+strings.Repeat("b", length), "")
		if more := w.Header().Get("Link") != ""; w.Code != http.StatusOK || more != endsEarly {
			t.Errorf("a glob of %d bytes: status %d, next page: %t", length, w.Code, more)
		}
	}
}

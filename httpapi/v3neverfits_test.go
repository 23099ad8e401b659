package httpapi_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestJSONThatNeverFits(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		address := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{Limits: httpserver.Limits{MaxBufferBytes: 8 << 20}})
		body := `{"compare":[{}` + strings.Repeat(",{}", 100_000) + "]}"
		resp, text := apitest.Request(t, address, "POST", "/v3/kv/txn", body)
		if resp.StatusCode != http.StatusRequestEntityTooLarge || resp.Header.Get("Retry-After") != "" || !strings.Contains(text, "--max-buffer-bytes") {
			t.Errorf("got %d, %v: %s", resp.StatusCode, resp.Header, text)
		}
	})
}

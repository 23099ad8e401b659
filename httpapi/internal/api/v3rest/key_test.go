package v3rest_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
)

func TestRESTKeyInQuery(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		address := apitest.Serve(t, apitest.V3Node(t), httpapi.Config{})
		for _, key := range []string{"config/a", "/config/a", "/config//b", "..", "a+b &c"} {
			target := "/v3/keys?key=" + url.QueryEscape(key)
			apitest.Expect(t, address, "PUT "+target, "of "+key, http.StatusCreated, "", "If-None-Match: *")
			apitest.Expect(t, address, "GET "+target, "", http.StatusOK, "of "+key)
			apitest.Expect(t, address, "GET /v3/keys/"+url.PathEscape(key), "", http.StatusOK, "of "+key)
		}
		h, _ := apitest.Expect(t, address, "GET /v3/keys?key=/config/&prefix=true&limit=1", "", http.StatusOK, `"/config//b"`)
		next, _, _ := strings.Cut(strings.TrimPrefix(h.Get("Link"), "<"), ">")
		apitest.Expect(t, address, "GET /v3/keys"+next, "", http.StatusOK, `"key":"/config/a"`)

		apitest.Expect(t, address, "DELETE /v3/keys/config/a?key=..", "", http.StatusBadRequest, "given twice")
		apitest.Expect(t, address, "DELETE /v3/keys?key=&prefix=true", "", http.StatusBadRequest, "add all=true")
		apitest.Expect(t, address, "DELETE /v3/keys?key=/config/&prefix=true&all=true", "", http.StatusBadRequest, "only for the empty prefix")
		apitest.Expect(t, address, "DELETE /v3/keys?key=/config/&prefix=true", "", http.StatusOK, `"deleted":2`)
		apitest.Expect(t, address, "GET /v3/keys/config/a", "", http.StatusOK, "of config/a")
	})
}

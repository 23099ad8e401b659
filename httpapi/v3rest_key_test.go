package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/internal/simtest"
)

func TestRESTKeyInQuery(t *testing.T) {
	t.Parallel()
	simtest.Run(t, func(t *testing.T) {
		address := serve(t, flatNode(t), httpapi.Config{})
		for _, key := range []string{"config/a", "/config/a", "/config//b", "..", "a+b &c"} {
			target := "/v3/keys?key=" + url.QueryEscape(key)
			expect(t, address, "PUT "+target, "of "+key, http.StatusCreated, "", "If-None-Match: *")
			expect(t, address, "GET "+target, "", http.StatusOK, "of "+key)
			expect(t, address, "GET /v3/keys/"+url.PathEscape(key), "", http.StatusOK, "of "+key)
		}
		h, _ := expect(t, address, "GET /v3/keys?key=/config/&prefix=true&limit=1", "", http.StatusOK, `"/config//b"`)
		next, _, _ := strings.Cut(strings.TrimPrefix(h.Get("Link"), "<"), ">")
		expect(t, address, "GET /v3/keys"+next, "", http.StatusOK, `"key":"/config/a"`)

		expect(t, address, "DELETE /v3/keys/config/a?key=..", "", http.StatusBadRequest, "given twice")
		expect(t, address, "DELETE /v3/keys?key=&prefix=true", "", http.StatusBadRequest, "add all=true")
		expect(t, address, "DELETE /v3/keys?key=/config/&prefix=true&all=true", "", http.StatusBadRequest, "only for the empty prefix")
		expect(t, address, "DELETE /v3/keys?key=/config/&prefix=true", "", http.StatusOK, `"deleted":2`)
		expect(t, address, "GET /v3/keys/config/a", "", http.StatusOK, "of config/a")
	})
}

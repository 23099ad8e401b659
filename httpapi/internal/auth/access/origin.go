package access

import (
	"net/http"
	"slices"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// isForeignOpenWrite is CORS.IsForeignWrite for a route that asks for no credentials. There "*" allows
// a POST too, since nothing that a browser adds by itself gives the page more rights.
func isForeignOpenWrite(r *http.Request, cors httpserver.CORS) bool {
	return cors.IsForeignWrite(r) && !slices.Contains(cors, "*") && r.Header[route.HeaderPageAllowed] == nil && !route.IsFromOwnPage(r)
}

// foreignWrite returns the rejection of a change by a page of another origin.
func foreignWrite() *apierror.Error {
	return apierror.New(apierror.Forbidden, "a page of another origin may not make changes; name the origin in --cors to allow it")
}

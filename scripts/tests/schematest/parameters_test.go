package schematest

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"testing"
)

// headerParameters are the headers that can make a request invalid.
var headerParameters = []string{"Idempotency-Key", "If-Match", "If-None-Match", "Last-Event-ID", "X-Etcd-Index"}

var wordPattern = regexp.MustCompile(`[\w-]+`)

// dropParameter removes one query parameter or header from a rejected request, preferably one that the error message
// names. It returns false if none is left.
func dropParameter(r *http.Request, message string) bool {
	query := r.URL.Query()
	names := slices.Sorted(maps.Keys(query))
	for _, name := range headerParameters {
		if r.Header.Values(name) != nil {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return false
	}
	dropped := names[0]
	for _, word := range wordPattern.FindAllString(message, -1) {
		if slices.Contains(names, word) {
			dropped = word
			break
		}
	}
	if query.Has(dropped) {
		query.Del(dropped)
		r.URL.RawQuery = query.Encode()
	} else {
		r.Header.Del(dropped)
	}
	return true
}

func TestProxyRepeatsWithFewerParameters(t *testing.T) {
	var queries []string
	exchange(t, "GET /v3/keys/a?after=x&limit=0&prefix=true", func(w http.ResponseWriter, r *http.Request) {
		queries = append(queries, r.URL.RawQuery)
		if r.URL.Query().Has("limit") {
			http.Error(w, `invalid value for "limit"`, http.StatusBadRequest)
		} else if r.URL.Query().Has("after") {
			http.Error(w, "invalid request", http.StatusBadRequest)
		}
	}, hangLimit)
	want := []string{"after=x&limit=0&prefix=true", "after=x&prefix=true", "prefix=true"}
	if !slices.Equal(queries, want) {
		t.Errorf("the member received %q, want %q", queries, want)
	}
}

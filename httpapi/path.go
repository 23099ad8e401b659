package httpapi

import (
	"path"
	"strings"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/store"
)

const keysPrefix = "/v2/keys"

// parseKey returns the key that a request path in the key space names.
func parseKey(decoded string) store.Key {
	rest, _ := httpserver.KeyPath(decoded)
	return store.ParseKey(rest)
}

// routePath returns the path that the table of routes knows a request by: the
// cleaned path with its trailing slash, if it has one, or just /v2/keys for
// the whole key space.
func routePath(decoded string) string {
	if _, ok := httpserver.KeyPath(decoded); ok {
		return keysPrefix
	}
	clean := path.Clean("/" + decoded)
	if clean != "/" && strings.HasSuffix(decoded, "/") {
		clean += "/"
	}
	return clean
}

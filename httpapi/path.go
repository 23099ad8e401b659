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

// routePath returns the path by which a request is routed: /v2/keys for every key, and otherwise
// the cleaned path with its trailing slash, if any.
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

package httpserver

import "github.com/witan-kv/witan/httpapi/internal/route"

// KeyPath returns the part after /v2/keys of a percent-decoded request path, and whether the path
// is below /v2/keys at all. An unclean path is accepted, and ".." in a key never leads to another route.
//
// Deprecated: The server does not use it.
func KeyPath(decoded string) (rest string, ok bool) { return route.KeyPath(decoded) }

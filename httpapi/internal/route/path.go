package route

import (
	"path"
	"strings"
)

// Path returns the path by which a request is routed: /v2/keys or /v3/keys for every key, and
// otherwise the cleaned path with its trailing slash, if any. /v3beta and /v3alpha become /v3.
// A path with names, such as that of a lock, is not cleaned.
func Path(decoded string) string {
	if _, ok := KeyPath(decoded); ok {
		return Keys
	}
	if path, ok := hasNames(decoded); ok {
		return path
	}
	if _, ok := V3Key(decoded); ok {
		return V3Keys
	}
	clean := path.Clean("/" + decoded)
	if clean != "/" && strings.HasSuffix(decoded, "/") {
		clean += "/"
	}
	return currentV3(clean)
}

// KeyPath returns the part after /v2/keys of a percent-decoded request path, and whether the path
// is below /v2/keys at all.
//
// An unclean path is accepted. etcd redirects it, which turns a PUT into a GET in most clients
// (docs/internals/v2-contract.md §1.1). The path is resolved from the left, and once it reaches /v2/keys the rest is a
// key. So ".." in a key never leads to another route.
func KeyPath(decoded string) (rest string, ok bool) {
	if rest, ok = strings.CutPrefix(decoded, "/v2/keys"); ok && (rest == "" || rest[0] == '/') {
		return rest, true
	}
	if _, ok := V3Key(decoded); ok {
		return "", false
	}
	if _, ok := hasNames(decoded); ok {
		return "", false
	}
	var seen []string
	for more := true; more; {
		var part string
		part, decoded, more = strings.Cut(decoded, "/")
		switch part {
		case "", ".":
		case "..":
			seen = seen[:max(len(seen)-1, 0)]
		default:
			seen = append(seen, part)
		}
		if len(seen) == 2 && seen[0] == "v2" && seen[1] == "keys" {
			return "/" + decoded, true
		}
	}
	return "", false
}

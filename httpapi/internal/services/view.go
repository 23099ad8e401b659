package services

import (
	"hash/fnv"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/cluster/auth"
	"github.com/witan-kv/witan/internal/service"
)

// viewOf returns a digest of the permissions that can show a service, or "" if g has none.
// Permissions change without a new index, so a long poll compares this too.
func viewOf(g auth.Grant) string {
	digest, found := fnv.New64a(), false
	for _, pattern := range g.Permissions().Read {
		prefix, wildcard := strings.CutSuffix(pattern, "*")
		if wildcard && (strings.HasPrefix(service.Dir, prefix) || strings.HasPrefix(prefix, service.Dir+"/")) {
			digest.Write([]byte(strconv.Quote(prefix)))
			found = true
		}
	}
	if !found {
		return ""
	}
	return strconv.FormatUint(digest.Sum64(), 36)
}

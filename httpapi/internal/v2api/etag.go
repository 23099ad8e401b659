package v2api

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/store"
)

// appendETag appends the entity tag of a key: its modifiedIndex in quotes.
func appendETag(b []byte, n *store.Node) []byte {
	return append(strconv.AppendUint(append(b, '"'), n.ModifiedIndex, 10), '"')
}

// parseETag returns the index in an entity tag, or 0. It undoes what proxies do to the tag of a
// response that they compress: nginx makes it weak, and Apache appends the coding. Such a tag still
// names one version of the key, so it is good for If-Match too.
func parseETag(tag string) uint64 {
	digits, coding, _ := strings.Cut(strings.Trim(strings.TrimPrefix(strings.TrimSpace(tag), "W/"), `"`), "-")
	index, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || !slices.Contains([]string{"", "gzip", "br", "zstd", "deflate"}, coding) {
		return 0
	}
	return index
}

// isNotModified reports whether If-None-Match names the node's ETag.
func isNotModified(r *http.Request, n *store.Node) bool {
	for _, list := range r.Header["If-None-Match"] {
		for tag := range strings.SplitSeq(list, ",") {
			if strings.TrimSpace(tag) == "*" || parseETag(tag) == n.ModifiedIndex {
				return !n.Dir
			}
		}
	}
	return false
}

// noStore is the Cache-Control of a key's JSON while its ttl counts down under one ETag.
var noStore = []string{"no-store"}

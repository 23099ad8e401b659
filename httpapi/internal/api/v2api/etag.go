package v2api

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/store"
)

// appendETag appends the entity tag of a key: its modifiedIndex in quotes.
func appendETag(b []byte, n *store.Node) []byte {
	return append(strconv.AppendUint(append(b, '"'), n.ModifiedIndex, 10), '"')
}

// isNotModified reports whether If-None-Match names the node's ETag.
func isNotModified(r *http.Request, n *store.Node) bool {
	for _, list := range r.Header["If-None-Match"] {
		for tag := range strings.SplitSeq(list, ",") {
			if strings.TrimSpace(tag) == "*" || rest.ParseETag(tag) == n.ModifiedIndex {
				return !n.Dir
			}
		}
	}
	return false
}

// noStore is the Cache-Control of a key's JSON while its ttl counts down under one ETag.
var noStore = []string{"no-store"}

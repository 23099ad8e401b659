package rest

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/witan-kv/witan/httpapi/httpserver"
)

// This file has the rules by which v2 and v3 serve the value of a key as a resource of HTTP.

// ProtectValue sets the headers that go with ValueContentType. A stored page must not run as a script of this
// server's origin.
func ProtectValue(h http.Header) {
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Security-Policy", "sandbox")
	h.Add("Vary", "Accept")
}

// ValueContentType returns the media type of a value. To a client that is generated from the OpenAPI
// document, application/json means an event. So a value has that type only for a request that takes
// nothing else.
func ValueContentType(r *http.Request, value []byte) string {
	switch {
	case !utf8.Valid(value):
		return "application/octet-stream"
	case httpserver.Accepts(r, "application/json") && !httpserver.Accepts(r, "text/plain", "text/*", "*/*") && json.Valid(value):
		return "application/json"
	}
	return "text/plain; charset=utf-8"
}

// ParseETag returns the index or revision in an entity tag, or 0. It undoes what proxies do to the tag of a
// response that they compress: nginx makes it weak, and Apache appends the coding. Such a tag still
// names one version of the key, so it is good for If-Match too.
func ParseETag(tag string) uint64 {
	digits, coding, _ := strings.Cut(strings.Trim(strings.TrimPrefix(strings.TrimSpace(tag), "W/"), `"`), "-")
	index, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || !slices.Contains([]string{"", "gzip", "br", "zstd", "deflate"}, coding) {
		return 0
	}
	return index
}

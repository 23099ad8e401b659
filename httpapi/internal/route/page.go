package route

import (
	"net/http"
	"strings"
)

// HeaderPageAllowed marks a change by a page that a member cannot recognize as allowed. The console
// sets it, because a proxy may replace Host, and so does a gateway whose --cors has "*". A foreign
// page cannot: no response to a preflight request lists the header. It counts only where credentials do not.
const HeaderPageAllowed = "X-Witan-Page-Allowed"

// IsFromOwnPage reports whether a change comes from a page of the server's origin, even if a proxy has made Host differ
// from Origin. Without TLS a browser sends no Sec-Fetch-Site, so the proof is that a foreign page would have needed a
// preflight request, which only --cors grants.
func IsFromOwnPage(r *http.Request) bool {
	return r.Header.Get("Sec-Fetch-Site") == "" && r.Header.Get("Origin") != "null" && needsPreflight(r)
}

// needsPreflight lists what is known to need a preflight request. The inverse of the Fetch standard's safelist would be
// unsafe: proxies add headers to any request, and browsers send pings and reports with media types of their own.
func needsPreflight(r *http.Request) bool {
	if r.Method != http.MethodPost {
		return r.Method != http.MethodGet && r.Method != http.MethodHead
	}
	contentType := r.Header.Get("Content-Type")
	mediaType, _, _ := strings.Cut(strings.ToLower(contentType), ";")
	if (mediaType == "application/json" || mediaType == "application/octet-stream") && !strings.Contains(contentType, ",") { // of a list, a browser may check the last type
		return true
	}
	return r.Header[HeaderPageAllowed] != nil || r.Header.Get("X-Requested-With") == "XMLHttpRequest" // Android's WebView adds other values by itself
}

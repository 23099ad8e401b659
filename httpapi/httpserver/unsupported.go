package httpserver

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// RefuseUnsupported is middleware that rejects a change with a header that alters its meaning and
// that no handler implements. It must run after a Receiver.
func RefuseUnsupported(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut || r.Method == http.MethodPost || r.Method == http.MethodDelete || r.Method == http.MethodPatch {
			if e := unsupported(r); e != nil {
				if e.Kind == apierror.UnknownEncoding {
					w.Header().Set("Accept-Encoding", "identity") // RFC 9110 §12.5.3
				}
				reply.Reject(w, r, e)
				return
			}
		}
		next.ServeHTTP(w, r)
	})
}

// unsupported returns why r is rejected, or nil.
func unsupported(r *http.Request) *apierror.Error {
	h, size := r.Header, len(ReceivedBody(r))
	if coding := contentCoding(h); coding != "" && size > 0 {
		advice := "or without that header to store its bytes"
		if !route.Of(r).V3 {
			advice += " with raw=true"
		}
		return apierror.Newf(apierror.UnknownEncoding, "a body with Content-Encoding %.40q cannot be read: send it uncompressed, %s", coding, advice)
	}
	for _, part := range h["Content-Range"] { // RFC 9110 §14.5
		if part != fmt.Sprintf("bytes 0-%d/%d", size-1, size) {
			return apierror.New(apierror.Invalid, `a write cannot be resumed or sent in parts: send the whole body, without "Content-Range"`)
		}
	}
	if name := ignoredCondition(r); name != "" {
		return apierror.Newf(apierror.Invalid, "%q cannot be checked here, so nothing was done: a PUT or DELETE of a key "+
			"takes If-Match, and an operation of a batch takes prevIndex, prevValue or prevExist", name)
	}
	return nil
}

// plainCodings leave the bytes of a body as they are. Only the first is a content coding, but
// clients also send a charset or a transfer encoding of mail in its place.
var plainCodings = []string{"identity", "", "none", "utf-8", "utf8", "us-ascii", "iso-8859-1", "7bit", "8bit", "binary"}

// contentCoding returns a content coding that has changed the body, or "".
func contentCoding(h http.Header) string {
	for _, list := range h["Content-Encoding"] {
		for coding := range strings.SplitSeq(list, ",") {
			if coding = strings.ToLower(strings.TrimSpace(coding)); !slices.Contains(plainCodings, coding) {
				return coding
			}
		}
	}
	return ""
}

// ignoredCondition returns the name of a conditional header that r's handler does not evaluate, or
// "". Only keys have entity tags, and nothing has a modification date.
func ignoredCondition(r *http.Request) string {
	hasMatch := r.Header["If-Match"] != nil
	_, isV2Key := route.KeyPath(r.URL.Path)
	_, isV3Key := route.V3Key(r.URL.Path)
	switch isKey := isV2Key || isV3Key; {
	case hasMatch && !isKey:
		return "If-Match"
	case !isKey && r.Header["If-None-Match"] != nil:
		return "If-None-Match"
	case !hasMatch && r.Header["If-Unmodified-Since"] != nil: // If-Match replaces it (RFC 9110 §13.1.4)
		return "If-Unmodified-Since"
	}
	return ""
}

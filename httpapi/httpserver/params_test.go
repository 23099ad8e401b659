package httpserver

import (
	"net/url"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func checkUnescape(t interface{ Fatalf(string, ...any) }, text string) {
	got, err := unescape(text)
	want, wantErr := url.QueryUnescape(text)
	if got != want || err != wantErr { //nolint:errorlint // a url.EscapeError is a string
		t.Fatalf("%q: got %q, %v; want %q, %v", text, got, err, want, wantErr)
	}
}

func TestUnescapeAsNetURL(t *testing.T) {
	for pair := range 1 << 16 {
		checkUnescape(t, string([]byte{'%', byte(pair >> 8), byte(pair)}))
	}
	pieces := rapid.SliceOf(rapid.SampledFrom([]string{"%", "+", "a", "G", "0", "%2B", "%25", "%ff", "é", "\xff"}))
	rapid.Check(t, func(t *rapid.T) { checkUnescape(t, strings.Join(pieces.Draw(t, "pieces"), "")) })
}

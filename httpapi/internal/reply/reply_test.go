package reply

import (
	"net/http"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/httpapi/internal/jsontest"
	"github.com/witan-kv/witan/internal/apierror"
)

func checkString(t interface{ Fatalf(string, ...any) }, s string) {
	if got, want := string(AppendString(nil, s)), jsontest.Marshal(t, s); got != want {
		t.Fatalf("%q: got %s, want %s", s, got, want)
	}
}

func TestEveryByteAndRune(t *testing.T) {
	for c := range 256 {
		checkString(t, string([]byte{'x', byte(c), 'y'}))
		checkString(t, string([]byte{byte(c)}))
		for at := range 17 { // each place in the words of a long string
			checkString(t, strings.Repeat("x", at)+string([]byte{byte(c)})+"!#%'=?[]~ ")
		}
	}
	for r := rune(0); r <= 0x10ffff; r += 0x7f {
		checkString(t, string(r))
	}
	for _, s := range []string{"", "\u2028", "a\u2028\u2029b", "\u2027\u202a", "\ufffd", "\xe2\x80", "\xed\xa0\x80", "\xf4\x90\x80\x80", "\xc0\xae"} {
		checkString(t, s)
	}
}

func TestStringsAsEncodingJSON(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) { checkString(t, rapid.String().Draw(t, "s")) })
	rapid.Check(t, func(t *rapid.T) {
		checkString(t, string(rapid.SliceOf(rapid.Byte()).Draw(t, "b")))
	})
}

func FuzzString(f *testing.F) {
	f.Add("<a href=\"x\">\u2028\xff")
	f.Fuzz(func(t *testing.T, s string) { checkString(t, s) })
}

func TestErrorsAsEncodingJSON(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e := &V2Error{
			Code:  rapid.SampledFrom([]apierror.V2Code{100, 101, 210, 401}).Draw(t, "code"),
			Cause: rapid.String().Draw(t, "cause"),
			Index: rapid.Uint64().Draw(t, "index"),
		}
		want := jsontest.Marshal(t, struct {
			Code    apierror.V2Code `json:"errorCode"`
			Message string          `json:"message"`
			Cause   string          `json:"cause,omitempty"`
			Index   uint64          `json:"index"`
		}{e.Code, e.Code.Message(), e.Cause, e.Index}) + "\n"
		if got := string(e.Append(nil)); got != want {
			t.Fatalf("got  %s\nwant %s", got, want)
		}
	})
}

// Every number that could be a code, by the rule of docs/internals/v2-contract.md §3.1.
func TestStatusOfEveryCode(t *testing.T) {
	special := map[apierror.V2Code]int{100: 404, 101: 412, 105: 412, 102: 403, 108: 403, 110: 401, 300: 500}
	for code := apierror.V2Code(0); code < 1000; code++ {
		if code == 301 {
			continue // defined by etcd, sent by nobody, unknown here
		}
		want := special[code]
		if want == 0 {
			want = 400
		}
		if got := statusOf(code); got != want {
			t.Errorf("code %d: got %d, want %d", code, got, want)
		}
	}
}

func TestEveryKindHasItsShapes(t *testing.T) {
	for kind, shape := range shapes {
		if shape.status < http.StatusBadRequest || shape.v2.Message() == "" || shape.grpc == 0 {
			t.Errorf("kind %d: %+v", kind, shape)
		}
	}
}

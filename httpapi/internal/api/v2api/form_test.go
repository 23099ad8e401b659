package v2api

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
)

// formRequest returns a request whose body has not been received yet. It is
// called twice where two parsers are compared: a body can be read once.
func formRequest(method, query, contentType, body string) *http.Request {
	r := httptest.NewRequest(method, "/v2/keys/a", strings.NewReader(body))
	r.URL.RawQuery = query
	if contentType != "" {
		r.Header.Set("Content-Type", contentType)
	}
	return r
}

// readForm is parseForm for a request whose body is still to be received.
func readForm(r *http.Request) (f form) {
	var bodies httpserver.Receiver
	bodies.Receive(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { f = parseForm(r) })).ServeHTTP(httptest.NewRecorder(), r)
	return f
}

// escapeSemicolons escapes the semicolons of a form, which net/http would reject.
func escapeSemicolons(text string) string { return strings.ReplaceAll(text, ";", "%3B") }

// misspells reports whether the query of a parsed request sets a value or a condition of its method
// under another spelling only.
func misspells(r *http.Request) bool {
	taken := conditionsOf(r.Method)
	if r.Method == http.MethodPut || r.Method == http.MethodPost {
		taken = append(taken, paramValue)
	}
	for name, values := range r.URL.Query() {
		for _, p := range taken {
			meant := paramNames[p]
			if strings.EqualFold(foldText(name), meant) && !r.Form.Has(meant) && strings.Join(values, "") != "" {
				return true
			}
		}
	}
	return false
}

// encodedForm matches what a form encoder writes. In any other body, an "&" or a "+" may be a part of the value.
var encodedForm = regexp.MustCompile(`^([\w%+.-]+=[\w%+.-]*(&|$))*$`)

// checkForm compares parseForm with net/http, except for semicolons and for input that
// is unsafe to ignore.
func checkForm(t interface{ Fatalf(string, ...any) }, method, query, contentType, body string) {
	want := formRequest(method, escapeSemicolons(query), contentType, escapeSemicolons(body))
	wantErr := want.ParseForm()
	got := readForm(formRequest(method, query, contentType, body))
	if got.err != nil && got.err.Code == apierror.V2InvalidField && wantErr == nil {
		mayChangeValue := want.PostForm.Has("value") && !encodedForm.MatchString(body)
		delete(want.PostForm, "value")
		delete(want.PostForm, "ttl")
		bodyIsRead := body == "" || contentType == formType && method != http.MethodDelete && len(want.PostForm) == 0
		if bodyIsRead && !mayChangeValue && !misspells(want) {
			t.Fatalf("%s ?%s %q: error %v", method, query, body, got.err)
		}
		return
	}
	if (got.err != nil) != (wantErr != nil) {
		t.Fatalf("%s ?%s %q: error %v, want %v", method, query, body, got.err, wantErr)
	}
	if wantErr != nil {
		sameText := strings.Contains(query+body, ";") || got.err.Cause == wantErr.Error()
		if got.err.Code != apierror.V2InvalidForm || !sameText {
			t.Fatalf("%s ?%s %q: error %v, want %v", method, query, body, got.err, wantErr)
		}
		return
	}
	for p, name := range paramNames {
		if got.given[p] != want.Form.Has(name) || got.values[p] != want.Form.Get(name) {
			t.Fatalf("%s ?%s %q: %s is %q (given: %v), want %q", method, query, body,
				name, got.values[p], got.given[p], want.Form[name])
		}
	}
}

// A text gives the same parameters as a query and as a form body.
func TestQueryMeansWhatBodyMeans(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := formText().Draw(t, "text")
		checkSameMeaning(t, text)
	})
}

func checkSameMeaning(t interface{ Fatalf(string, ...any) }, text string) {
	query, body := readForm(formRequest(http.MethodPut, text, "", "")), readForm(formRequest(http.MethodPut, "", formType, text))
	if body.err != nil && body.err.Code == apierror.V2InvalidField {
		body.err = query.err // the text is not a form; see TestUnreadBody
	}
	if query.given != body.given || query.values != body.values || (query.err == nil) != (body.err == nil) ||
		query.err != nil && *query.err != *body.err {
		t.Fatalf("%q: the query says %q, %v, the body %q, %v", text, query.values, query.err, body.values, body.err)
	}
}

// formText generates forms from fragments that are hard to parse.
func formText() *rapid.Generator[string] {
	word := rapid.SampledFrom([]string{
		"value", "v%61lue", "prevValue", "prevIndex", "ttl", "wait", "nonsense", "", "=", "&", ";", "+", "%20", "%3b", "%zz", "%", "%4", "true", "7", "é", "\x00",
	})
	return rapid.Custom(func(t *rapid.T) string {
		return strings.Join(rapid.SliceOfN(word, 0, 12).Draw(t, "words"), "")
	})
}

func TestFormIsWhatNetHTTPReads(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		method := rapid.SampledFrom([]string{"GET", "PUT", "POST", "DELETE", "HEAD"}).Draw(t, "method")
		contentType := rapid.SampledFrom([]string{
			formType, "", formType + "; charset=utf-8", "Application/X-WWW-form-urlencoded", "text/plain", "a/b/c", formType + "; x",
			"multipart/form-data",
		}).Draw(t, "type")
		checkForm(t, method, formText().Draw(t, "query"), contentType, formText().Draw(t, "body"))
	})
}

func FuzzForm(f *testing.F) {
	f.Add("prevIndex=1;wait=x", "value=a%2Fb&ttl=+")
	f.Add("prevInDeX=0", "")
	f.Add("value\x00=7", "ttl=5")
	f.Add("raw=1", "100%")
	f.Add("", "value&value")
	f.Add("", "value=a b+7")
	f.Add("", "raw=1")
	f.Fuzz(func(t *testing.T, query, body string) {
		if strings.Count(query, "&")+strings.Count(body, "&") > 1000 {
			t.Skip("the standard library limits the number of parameters; we need not, we keep none we do not know")
		}
		// With raw=true in the query, the body is the value and not a form.
		isRaw := func(query string) bool { return hasRawBody(formRequest(http.MethodPut, query, "", "")) }
		if !isRaw(query) {
			checkForm(t, http.MethodPut, query, formType, body)
		}
		if !isRaw(body) {
			checkSameMeaning(t, body)
		}
	})
}

// A body is rejected if the write would lose a value or a condition in it.
func TestUnreadBody(t *testing.T) {
	const json, value, condition = "application/json", "the body would not be read", " is not read: send "
	for _, tt := range []struct{ method, query, contentType, body, cause string }{
		// curl -d calls every body a form.
		{"PUT", "", formType, "hello", value},
		{"PUT", "ttl=5", formType, `{"value":"a=b"}`, value},
		{"POST", "", formType, `<?xml version="1.0"?>`, value},
		{"PUT", "", formType, "\x1f\x8b=", value}, // gzip
		{"PUT", "value=1", formType, "hello", ""},
		{"PUT", "dir=true", formType, "{}", ""},
		{"PUT", "refresh=true&ttl=5", formType, "{}", ""},
		{"PUT", "", formType, "consistent=true", ""},
		{"PUT", "", formType, "&ttl=5", ""},
		{"PUT", "", formType, "flag&value=1", ""},
		{"PUT", "", formType, "\n", ""},

		{"DELETE", "", json, `{"prevValue":"a"}`, condition},
		{"DELETE", "", "", "prevIndex=7", condition},
		{"DELETE", "prevIndex=7", "", "prevIndex=7", ""},
		{"DELETE", "", json, `{"prevExist":true}`, ""}, // no condition of a DELETE
		{"PUT", "value=me", json, `{"prevExist":false}`, condition},
		{"PUT", "value=me", formType, `{"prevValue":"you"}`, condition},
		{"PUT", "value=me", "text/plain", "prevIndex=7", condition},
		{"PUT", "", formType, "value=prevValue", ""},
		{"PUT", "", formType, "flag&value=prevValue", ""},
		{"PUT", "raw=true", json, `{"prevValue":"a"}`, ""},
		{"POST", "value=me", json, `{"prevExist":false}`, ""}, // POST has no conditions
	} {
		err := readForm(formRequest(tt.method, tt.query, tt.contentType, tt.body)).err
		if (err != nil) != (tt.cause != "") || err != nil && (err.Code != apierror.V2InvalidField || !strings.Contains(err.Cause, tt.cause)) {
			t.Errorf("%s ?%s, %q as %q: error %v, want %q", tt.method, tt.query, tt.body, tt.contentType, err, tt.cause)
		}
	}
}

// Each invalid parameter gets the code and the text of docs/internals/v2-contract.md §1.4.
func TestParamErrors(t *testing.T) {
	tests := []struct {
		method, query string
		code          apierror.V2Code
		cause         string
	}{
		{"PUT", "prevIndex=x", 203, `invalid value for "prevIndex"`},
		{"GET", "waitIndex=x", 203, `invalid value for "waitIndex"`},
		{"GET", "recursive", 209, `invalid value for "recursive"`},
		{"GET", "sorted=2", 209, `invalid value for "sorted"`},
		{"GET", "wait=yes", 209, `invalid value for "wait"`},
		{"PUT", "dir=tRUE", 209, `invalid value for "dir"`},
		{"GET", "quorum=", 209, `invalid value for "quorum"`},
		{"GET", "stream=on", 209, `invalid value for "stream"`},
		{"PUT", "wait=true", 209, `"wait" can only be used with GET requests`},
		{"HEAD", "wait=1", 209, `"wait" can only be used with GET requests`},
		{"GET", "prevValue", 201, `"prevValue" cannot be empty`},
		{"POST", "noValueOnSuccess=x", 209, `invalid value for "noValueOnSuccess"`},
		{"DELETE", "ttl=1s", 202, `invalid value for "ttl"`},
		{"PUT", "ttl=-1", 202, `invalid value for "ttl"`},
		{"PUT", "ttl=7000000001", 202, `"ttl" is too large: it may be at most 7000000000 seconds`},
		{"PUT", "ttl=99999999999999999999", 202, `"ttl" is too large: it may be at most 7000000000 seconds`},
		{"PUT", "prevExist=maybe", 209, `invalid value for prevExist`},
		{"PUT", "refresh=maybe", 209, `invalid value for refresh`},
		{"PUT", "refresh=true&ttl=1&value=x", 211, `A value was provided on a refresh`},
		{"PUT", "refresh=true", 212, `No TTL value set`},
		{"PUT", "a=%", 210, `invalid URL escape "%"`},
	}
	s := &Server{config: Config{MaxValueBytes: 100}}
	for _, tt := range tests {
		t.Run(tt.method+"?"+url.QueryEscape(tt.query), func(t *testing.T) {
			_, err := s.parseParams(formRequest(tt.method, tt.query, "", ""))
			got, ok := err.(*reply.V2Error) //nolint:errorlint // it must be one, not wrap one
			if !ok || got.Code != tt.code || got.Cause != tt.cause || got.Index != 0 {
				t.Errorf("got %v, want %d %s", err, tt.code, tt.cause)
			}
		})
	}
}

func TestBoolParams(t *testing.T) {
	for _, text := range []string{"1", "t", "T", "TRUE", "true", "True", "0", "f", "F", "FALSE", "false", "False"} {
		f := parseForm(formRequest("GET", "wait="+text, "", ""))
		want, _ := strconv.ParseBool(text)
		if got := f.bool(paramWait); got != want || f.err != nil {
			t.Errorf("%s: got %v, %v", text, got, f.err)
		}
	}
}

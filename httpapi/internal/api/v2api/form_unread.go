package v2api

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
)

// This file decides whether a write can ignore the input that it does not understand. etcd always
// does: a PUT then writes an empty value, and a condition or a TTL is lost. Here such a write is
// rejected, and one that loses nothing is served as in etcd.

// conditionsOf returns the conditions that a method takes.
func conditionsOf(method string) []param {
	switch method {
	case http.MethodPut:
		return []param{paramPrevValue, paramPrevIndex, paramPrevExist}
	case http.MethodDelete:
		return []param{paramPrevValue, paramPrevIndex}
	}
	return nil
}

// checkUnreadBody is for the body of a DELETE, or of a PUT or POST that is not a form.
func (f *form) checkUnreadBody(r *http.Request, body string) {
	switch {
	case r.Method == http.MethodDelete:
		f.checkUnreadText(r.Method, body, "the body of a DELETE")
	case f.lacksValue(r, body):
		f.fail(apierror.V2InvalidField, fmt.Sprintf("the body would not be read, because its Content-Type is %q: "+
			"send value=... with Content-Type: %s, or in the query; to store the body as it is, put raw=true in the query", r.Header.Get(reply.HeaderContentType), formType))
	default:
		f.checkUnreadText(r.Method, body, "a body that is not a form")
	}
}

// checkStrayFields is for a form with a field that is no parameter of a write. It may be no form at
// all: curl -d gives that media type to any body, such as JSON, base64 or plain text.
func (f *form) checkStrayFields(r *http.Request, body string) {
	const advice = ": send value=..., or put raw=true in the query to store the body as it is"
	var own form
	own.scan(body)
	text := afterPlainFields(body)
	switch {
	case f.lacksValue(r, body) && text != body && strings.Contains(body, "="):
		f.fail(apierror.V2InvalidField, `the body would not be read, because it has an unknown field and no "value"`+advice)
	case f.lacksValue(r, body), text == body && own.given != [numParams]bool{}:
		f.fail(apierror.V2InvalidField, "the body would not be read, because it is not a form"+advice)
	default:
		f.checkUnreadText(r.Method, text, "a body that is not a form")
		f.checkSpelling(r.Method, body)
	}
}

// checkValueEncoding fails if decoding the form would change a value that was sent without encoding, as by curl -d:
// a "+" would become a space, and a "&" would end the value.
//
// Both are normal in an encoded form, and some clients add fields of their own. So the body must also be one that no
// form encoder writes: see isUnencoded. An encoder also gives each field an "=".
func (f *form) checkValueEncoding(body string) {
	rawValue, rest := cutAtValue(body)
	if strings.Contains(rawValue, "+") && isUnencoded(rawValue) {
		f.fail(apierror.V2InvalidField, "the value is not URL-encoded, so each + in it would become a space: "+
			"send it with curl --data-urlencode, or write each + as %2B")
	}
	for rest != "" && f.err == nil {
		var field string
		field, rest, _ = strings.Cut(rest, "&")
		name, value, _, _ := httpserver.NextParameter(field) // scan has checked it
		ignored := isStray(name, value) || name == paramNames[paramValue]
		if ignored && (!strings.Contains(field, "=") || isUnencoded(rawValue)) {
			f.fail(apierror.V2InvalidField, fmt.Sprintf(`the value would be cut off at the ampersand before %.40q: `+
				"send it with curl --data-urlencode, or write each ampersand as %%26", name))
		}
	}
}

// cutAtValue returns the first "value" of a form as it was sent, and the fields that follow it.
func cutAtValue(body string) (rawValue, rest string) {
	for body != "" {
		var field string
		field, body, _ = strings.Cut(body, "&")
		rawName, rawValue, _ := strings.Cut(field, "=")
		if name, _, _, _ := httpserver.NextParameter(rawName); name == paramNames[paramValue] {
			return rawValue, body
		}
	}
	return "", ""
}

// isUnencoded reports whether a value has a character that every form encoder escapes.
func isUnencoded(rawValue string) bool { return strings.ContainsAny(rawValue, "=?\" \t\n\v\f\r") }

// afterPlainFields returns a form from the first field on whose name is not a word.
func afterPlainFields(body string) string {
	const inNames = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-[]"
	for body != "" {
		name, _, rest, _ := httpserver.NextParameter(body) // scan has checked it
		if strings.Trim(name, inNames) != "" {
			break
		}
		body = rest
	}
	return body
}

// lacksValue reports whether a PUT or POST would store an empty value because it was given none.
// It follows params.command, which ignores "refresh" in a create and "dir" in an update.
func (f *form) lacksValue(r *http.Request, body string) bool {
	creates := r.Method == http.MethodPost || f.given[paramPrevExist] && !f.isTrue(paramPrevExist) || r.Header["If-None-Match"] != nil
	updates := f.has(paramPrevExist) || f.has(paramPrevIndex) || f.has(paramPrevValue) || r.Header["If-Match"] != nil
	switch {
	case f.given[paramValue], f.isTrue(paramRefresh) && !creates:
		return false
	case f.isTrue(paramDir):
		return updates && !creates && !slices.Contains([]string{"", "{}", "[]", "null"}, strings.Join(strings.Fields(body), ""))
	}
	return true
}

// isTrue is form.bool without its error, which parseParams reports in the contract's order.
func (f *form) isTrue(p param) bool {
	on, err := strconv.ParseBool(f.values[p])
	return err == nil && on
}

// has reports whether a parameter is given and in effect. A prevIndex of 0 is no condition.
func (f *form) has(p param) bool {
	return f.given[p] && (p != paramPrevIndex || strings.Trim(f.values[p], "0") != "")
}

// checkUnreadText fails if text in any format names a parameter that the write lacks. what
// describes the text.
func (f *form) checkUnreadText(method, text, what string) {
	text = foldText(text)
	reject := func(p param) { f.fail(apierror.V2InvalidField, what+" is not read: send "+p.quoted()+" in the query") }
	for _, p := range conditionsOf(method) {
		if !f.has(p) && strings.Contains(text, foldText(paramNames[p])) {
			reject(p)
		}
	}
	for _, p := range []param{paramValue, paramTTL, paramDir, paramRefresh} {
		if method != http.MethodDelete && !f.given[p] && setsField(text, paramNames[p]) {
			reject(p)
		}
	}
}

// foldText removes the differences between the ways to write a name: percent-encoding, the zero
// bytes of UTF-16, case, and the separators of snake_case and kebab-case.
func foldText(text string) string {
	var folded strings.Builder
	folded.Grow(len(text))
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c == '%' && i+2 < len(text) {
			var decoded [1]byte
			if _, err := hex.Decode(decoded[:], []byte(text[i+1:i+3])); err == nil {
				c, i = decoded[0], i+2
			}
		}
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		if c != 0 && c != '_' && c != '-' {
			folded.WriteByte(c)
		}
	}
	return folded.String()
}

// setsField reports whether text sets a field of that name as a form, JSON, YAML, XML or a multipart
// body would. A field that is null, false or empty sets nothing.
func setsField(text, name string) bool {
	for {
		before, after, found := strings.Cut(text, name)
		if !found {
			return false
		}
		text = after
		if n := len(before); n > 0 && 'a' <= before[n-1] && before[n-1] <= 'z' {
			continue // the end of a longer word
		}
		if strings.HasSuffix(before, `name="`) && strings.HasPrefix(after, `"`) {
			return true
		}
		if after = strings.TrimLeft(after, `"' `); after == "" || !strings.Contains(":=>", after[:1]) {
			continue
		}
		value := strings.TrimLeft(after[1:], " ")
		if value != "" && !slices.ContainsFunc([]string{"null", "false", `""`, "&"}, func(none string) bool { return strings.HasPrefix(value, none) }) {
			return true
		}
	}
}

// checkSpelling fails if a query or a form has a value or a condition that the write lacks under
// another spelling, such as Value or prev_index.
func (f *form) checkSpelling(method, text string) {
	wanted := conditionsOf(method)
	if method != http.MethodDelete {
		wanted = append(wanted, paramValue)
	}
	for text != "" {
		var name, value string
		name, value, text, _ = httpserver.NextParameter(text) // scan has checked it
		folded := foldText(name)
		for _, p := range wanted {
			if !f.given[p] && value != "" && strings.EqualFold(folded, paramNames[p]) {
				f.fail(apierror.V2InvalidField, fmt.Sprintf("the parameter %.40q is not read: send %s", name, p.quoted()))
			}
		}
	}
}

// checkWholeRemoval fails if a recursive DELETE has an option that narrows a listing or a search.
// It would remove more than the same GET shows.
func (f *form) checkWholeRemoval() {
	for _, p := range []param{paramLimit, paramAfter, paramDepth, paramPrefix, paramQuery} {
		if f.given[p] {
			f.fail(apierror.V2InvalidField, p.quoted()+" is only for reads: a recursive DELETE removes the whole directory")
		}
	}
}

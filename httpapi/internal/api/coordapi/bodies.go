package coordapi

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/httpapi/internal/rest"
)

// A body is a value, and options stand in the query. This file rejects the bodies that were plainly meant as
// options. Its rules are narrow, because curl calls every body a form, and a value may well be one.
// A handler calls them after it has read all its options. They are for the holders of locks and elections only:
// a job or a message is the caller's data, whatever it looks like.

const bodyAdvice = "but options belong in the query; to store it as the value, send it as text/plain"

func (c *call) hasForm() bool {
	return strings.HasPrefix(c.r.Header.Get("Content-Type"), "application/x-www-form-urlencoded")
}

func (p *params) inQuery(name string) bool {
	return slices.ContainsFunc(p.given, func(o option) bool { return o.name == name })
}

// rejectValueWithOptions rejects what curl sends for -d a -d ttl=60, or for -d value=a -d ttl=60 as /v2/keys
// takes it. A form with any other field is the caller's own document.
func (c *call) rejectValueWithOptions(body string) {
	if !c.hasForm() {
		return
	}
	hasValue, lacking := false, ""
	for field := range strings.SplitSeq(body, "&") {
		switch name, text, _ := strings.Cut(field, "="); {
		case slices.Contains(c.known, name) && isOptionValue(text):
			if !c.inQuery(name) {
				lacking = name
			}
		case !hasValue && (name == "value" || !strings.ContainsAny(field, "=?")): // with "?", it begins a URL
			hasValue = true
		default:
			return
		}
	}
	if hasValue && lacking != "" {
		c.fail("the body is a form with %q, %s", lacking, bodyAdvice)
	}
}

// isOptionValue reports whether text is a number, a duration or a boolean.
func isOptionValue(text string) bool {
	_, notDuration := rest.Duration(text)
	_, notBool := strconv.ParseBool(text)
	return notDuration == nil || notBool == nil
}

// rejectOptionsIn also rejects options without a value, as curl sends with -d ttl=60 or --json '{"ttl":60}'.
// They would describe the holder, and the lock would end before the work does.
func (c *call) rejectOptionsIn(body string) {
	if name, _, assigns := strings.Cut(body, "="); c.hasForm() && assigns && slices.Contains(c.known, name) {
		c.fail("the body is a form with %q, %s", name, bodyAdvice)
	}
	c.rejectValueWithOptions(body)
	if c.hasForm() || strings.HasPrefix(c.r.Header.Get("Content-Type"), "application/json") {
		if name := c.optionInJSON(body); name != "" {
			c.fail("the body is JSON with %q, %s", name, bodyAdvice)
		}
	}
}

// optionInJSON returns an option that the query lacks, if body is an object of nothing but options. An object with
// any other field is the holder's own document.
func (p *params) optionInJSON(body string) (lacking string) {
	const longest = 1024 // far more than all options take
	var fields map[string]json.RawMessage
	if len(body) > longest || !strings.Contains(body, "{") || json.Unmarshal([]byte(body), &fields) != nil {
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if name = strings.ToLower(name); !slices.Contains(p.known, name) { // Consul writes TTL
			return ""
		}
		if lacking == "" && !p.inQuery(name) {
			lacking = name
		}
	}
	return lacking
}

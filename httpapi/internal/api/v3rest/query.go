package v3rest

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/api/v3http"
	"github.com/witan-kv/witan/httpapi/internal/rest"
)

// query reads the values of parameters, and keeps the first error.
type query struct {
	names  []string          // in their order
	values map[string]string // without those that bool or dropSearchDefaults has found to ask for nothing
	err    error
}

func parseQuery(text string) (q query) {
	if text != "" {
		q.values = map[string]string{}
	}
	for text != "" && q.err == nil {
		name, value, rest, err := httpserver.NextParameter(text)
		_, known := parameters[name]
		switch text = rest; {
		case err != nil:
			q.fail("the query cannot be read: %v", err)
		case name == "" && value == "":
		case !known:
			q.fail("unknown parameter %.40q: there are %s", name, strings.Join(ParameterNames(), ", "))
		case slices.Contains(q.names, name):
			q.fail("%q is given twice", name)
		default:
			q.names, q.values[name] = append(q.names, name), value
		}
	}
	return q
}

func (q *query) fail(format string, args ...any) {
	if q.err == nil {
		q.err = v3http.Invalid(format, args...)
	}
}

func (q *query) bool(name string) bool {
	text, given := q.values[name]
	if !given {
		return false
	}
	on, err := strconv.ParseBool(text)
	if err != nil {
		q.fail("invalid value for %q: use true or false", name)
	}
	if !on {
		delete(q.values, name)
	}
	return on
}

func (q *query) text(name string) string {
	text, given := q.values[name]
	if given && text == "" {
		q.fail("%q is empty", name)
	}
	return text
}

func (q *query) choice(name string, allowed ...string) string {
	text, given := q.values[name]
	if given && !slices.Contains(allowed, text) {
		q.fail("invalid value for %q: use %s", name, strings.Join(allowed, " or "))
	}
	return text
}

// dropSearchDefaults forgets the options of a search that have their documented defaults. Generated clients
// and /docs/ send those with every read.
func (q *query) dropSearchDefaults() {
	for _, option := range [...][2]string{{"in", "both"}, {"match", "substring"}, {"case", "exact"}} {
		if q.values[option[0]] == option[1] {
			delete(q.values, option[0])
		}
	}
}

func (q *query) has(name string) bool {
	_, given := q.values[name]
	return given
}

// search returns nil if the query has no parameter of a search.
func (q *query) search() *rest.Search {
	if !q.has("q") && !q.has("in") && !q.has("match") && !q.has("case") {
		return nil
	}
	found, err := rest.ParseSearch(q.values["q"], q.choice)
	if err != nil {
		q.fail("%v", err)
	}
	return &found
}

func (q *query) number(name string, least, most int64) int64 {
	text, given := q.values[name]
	if !given {
		return 0
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < least || n > most {
		q.fail("invalid value for %q: use a decimal number from %d to %d", name, least, most)
	}
	return n
}

func (q *query) duration(name string) time.Duration {
	text, given := q.values[name]
	if !given {
		return 0
	}
	d, err := rest.Duration(text)
	if err != nil || d == 0 {
		q.fail("invalid value for %q: use a positive %s", name, rest.DurationForms)
	}
	return d
}

// maxStale accepts zero, which means any age.
func (q *query) maxStale() time.Duration {
	if !q.has("maxStale") {
		return 0
	}
	d, err := rest.Duration(q.values["maxStale"])
	if err != nil {
		q.fail(`invalid value for "maxStale": use a %s`, rest.DurationForms)
	}
	return d
}

// seconds rounds a duration up, so that a key never expires early.
func (q *query) seconds(name string) int64 {
	d := q.duration(name)
	return int64(d/time.Second) + int64(min(d%time.Second, 1))
}

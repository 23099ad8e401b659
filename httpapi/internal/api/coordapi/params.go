package coordapi

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/witan-kv/witan/httpapi/httpserver"
	"github.com/witan-kv/witan/httpapi/internal/auth/access"
	"github.com/witan-kv/witan/httpapi/internal/rest"
	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/coord"
)

// The limits of what a request may say (docs/limits.md).
const (
	maxNameBytes = 255
	maxDuration  = 10 * 365 * 24 * time.Hour
	maxNumber    = 1_000_000_000
)

// params reads the options of a request, and keeps its first mistake. An option that no handler has asked
// for is a mistake too: a misspelled wait or limit must not pass for the default.
type params struct {
	given    []option
	known    []string
	bodyRead bool
	err      error
}

type option struct{ name, value string }

func (p *params) fail(format string, args ...any) {
	if p.err == nil {
		p.err = invalid(fmt.Sprintf(format, args...))
	}
}

func (p *params) parseQuery(query string) {
	for query != "" {
		var o option
		var err error
		if o.name, o.value, query, err = httpserver.NextParameter(query); err != nil {
			p.fail("the query cannot be read: %v", err)
		} else if o != (option{}) {
			p.given = append(p.given, o)
		}
	}
}

// finish returns the first mistake.
func (p *params) finish() error {
	for _, o := range p.given {
		switch {
		case slices.Contains(p.known, o.name):
		case len(p.known) == 0:
			p.fail("%.40q is not a parameter of this request, which takes none", o.name)
		default:
			p.fail("%.40q is not a parameter of this request, which takes %s", o.name, strings.Join(p.known, ", "))
		}
	}
	return p.err
}

// all returns the values of an option that may be given several times.
func (p *params) all(name string) (values []string) {
	p.known = append(p.known, name)
	for _, o := range p.given {
		if o.name == name {
			values = append(values, o.value)
		}
	}
	return values
}

func (p *params) text(name string) (value string, given bool) {
	values := p.all(name)
	if len(values) == 0 {
		return "", false
	}
	if len(values) > 1 {
		p.fail("%q is given more than once", name)
	}
	return values[0], true
}

// number returns an option from 1 to most, or fallback.
func (p *params) number(name string, fallback, most int) int {
	text, given := p.text(name)
	if !given {
		return fallback
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > most {
		p.fail("%q must be a whole number from 1 to %d, not %.40q", name, most, text)
	}
	return n
}

// index returns an option that is an index or the id of a message, or nil.
func (p *params) index(name string) *uint64 {
	text, given := p.text(name)
	if !given {
		return nil
	}
	return p.parseIndex(name, text)
}

func (p *params) parseIndex(name, text string) *uint64 {
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		p.fail("%q must be a number that this API has returned, not %.40q", name, text)
	}
	return &n
}

// duration returns an option that is least or longer, or 0.
func (p *params) duration(name string, least time.Duration) (d time.Duration, given bool) {
	text, given := p.text(name)
	if !given {
		return 0, false
	}
	switch d, err := rest.Duration(text); {
	case err != nil:
		p.fail("%q is %.40q: %v", name, text, err)
	case d < least:
		p.fail("%q must be at least %s, not %.40q", name, least, text)
	case d > maxDuration:
		p.fail("%q may be at most ten years, not %.40q", name, text)
	default:
		return d, true
	}
	return 0, true
}

// ttl returns the option, or 0 for the default.
func (p *params) ttl() time.Duration {
	ttl, _ := p.duration("ttl", time.Second)
	return time.Duration(coord.Seconds(ttl)) * time.Second
}

// timeout returns the time at which the option is over, or coord.Forever.
func (p *params) timeout() time.Time {
	if timeout, given := p.duration("timeout", 0); given {
		return time.Now().Add(timeout)
	}
	return coord.Forever
}

func (p *params) wait() (wait, given bool) {
	text, given := p.text("wait")
	wait, err := strconv.ParseBool(text)
	if given && err != nil {
		p.fail(`"wait" must be true or false, not %.40q`, text)
	}
	return wait, given
}

// until reads wait and timeout. A stream waits without being asked to.
func (c *call) until() time.Time {
	if c.isRepeated { // it has had its response once, and now holds the memory for it
		return coord.NoWait
	}
	wait, given := c.wait()
	if wait && c.r.Method == http.MethodHead {
		c.fail(`"wait" cannot be used with HEAD`)
	}
	until := c.timeout()
	if wait || httpserver.AcceptsEventStream(c.r) {
		return until
	}
	if !until.IsZero() && !given {
		c.fail(`"timeout" needs wait=true`)
	}
	return coord.NoWait
}

// checkPart rejects a text that would not be exactly one part of a key, or would not stay text.
func (p *params) checkPart(what, text string) {
	switch {
	case text == "":
		p.fail("%s is empty", what)
	case text == "." || text == ".." || strings.Contains(text, "/"):
		p.fail("%s cannot be %.40q: it must be one part of a key, without a slash", what, text)
	default:
		p.checkText(what, text)
	}
}

func (p *params) checkText(what, text string) {
	if !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl) {
		p.fail("%s must be UTF-8 without control characters, not %.40q", what, text)
	}
}

// checkName is checkPart for a name that a client chooses.
func (p *params) checkName(what, name string) {
	p.checkLength(what, name)
	if p.checkPart(what, name); strings.HasPrefix(name, "_") {
		p.fail("%s cannot begin with an underscore, which hides a key: %.40q", what, name)
	}
}

func (p *params) checkLength(what, text string) {
	if len(text) > maxNameBytes {
		p.fail("%s has %d bytes, and may have at most %d", what, len(text), maxNameBytes)
	}
}

// once reads the idempotency key. Keys count for each user and route. A repeat may wait for another
// time than the first request, or recall it, but must otherwise ask for the same.
func (c *call) once() coord.Once {
	values := c.r.Header[route.HeaderIdempotencyKey]
	if len(values) == 0 {
		return coord.Once{}
	}
	if len(values) > 1 || values[0] == "" {
		c.fail("Idempotency-Key must be given once, and not be empty")
	}
	c.checkLength("Idempotency-Key", values[0])
	asked := []string{c.id, string(httpserver.ReceivedBody(c.r))}
	for _, o := range c.given {
		if o.name != "wait" && o.name != "timeout" && o.name != "recall" {
			asked = append(asked, o.name+"="+o.value)
		}
	}
	slices.Sort(asked[2:])
	return coord.Once{Name: digest(access.UserOf(c.ctx), route.Of(c.r).Pattern, values[0]), Fingerprint: digest(asked...)}
}

func digest(texts ...string) string {
	h := sha256.New()
	for _, text := range texts {
		_, _ = fmt.Fprintf(h, "%d:%s", len(text), text) // a hash does not fail
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

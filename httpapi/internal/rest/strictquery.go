package rest

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// StrictQuery reads the query string of a route. Every new route uses it; the older readers ignore some mistakes, and
// must stay so. A parameter that is unknown, repeated or empty is an error. Read all parameters, and then call Err.
// One that is not given has the zero value.
type StrictQuery struct {
	unread url.Values
	known  []string
	err    error
}

// NewStrictQuery returns a reader of a URL's RawQuery.
func NewStrictQuery(query string) *StrictQuery {
	values, err := url.ParseQuery(query)
	return &StrictQuery{unread: values, err: err}
}

// read calls valid with the value of a parameter, if it is given. want follows the word "use".
func (s *StrictQuery) read(name, want string, valid func(string) bool) {
	values := s.unread[name]
	delete(s.unread, name)
	switch s.known = append(s.known, name); {
	case s.err != nil, len(values) == 0:
	case len(values) > 1:
		s.err = fmt.Errorf("%q is given more than once", name)
	case !valid(values[0]):
		s.err = fmt.Errorf("invalid value for %q: use %s", name, want)
	}
}

// Bool returns a boolean.
func (s *StrictQuery) Bool(name string) (on bool) {
	s.read(name, "true or false", func(text string) bool {
		var err error
		on, err = strconv.ParseBool(text)
		return err == nil
	})
	return on
}

// Number returns an integer from 1 to high.
func (s *StrictQuery) Number(name string, high uint64) (n uint64) {
	s.read(name, fmt.Sprint("a number from 1 to ", high), func(text string) bool {
		var err error
		n, err = strconv.ParseUint(text, 10, 64)
		return err == nil && 1 <= n && n <= high
	})
	return n
}

// Text returns any bytes.
func (s *StrictQuery) Text(name string) (value string) {
	s.read(name, "a value that is not empty", func(text string) bool {
		value = text
		return text != ""
	})
	return value
}

// Choice returns one of the allowed words.
func (s *StrictQuery) Choice(name string, allowed ...string) (word string) {
	s.read(name, strings.Join(allowed, " or "), func(text string) bool {
		word = text
		return slices.Contains(allowed, text)
	})
	return word
}

// Err returns the first mistake. A parameter that nobody has read is one.
func (s *StrictQuery) Err() error {
	if s.err == nil && len(s.unread) > 0 {
		return fmt.Errorf("the parameter %.64q is unknown; this route has %s", slices.Min(slices.Collect(maps.Keys(s.unread))), strings.Join(s.known, ", "))
	}
	return s.err
}

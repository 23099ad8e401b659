package rest

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// This file decides which keys a search finds, for /v2/search and /v3/keys alike (docs/keys.md).

// maxSearchText bounds q: matching a glob costs its length for each byte of a key.
const maxSearchText = 1024

// Search is what a search looks for.
type Search struct {
	text         string // in lower case with ignoreCase
	glob         bool   // text is a pattern for keys
	keys, values bool   // where to look
	ignoreCase   bool
}

// Choice returns the value of the parameter with the given name, or "" if the request has none. It is
// the caller's to reject a value that is not allowed.
type Choice func(name string, allowed ...string) string

// ParseSearch returns the query for the text of the parameter q, and for the parameters in, case and match.
// Its error is for the client.
func ParseSearch(text string, choice Choice) (Search, error) {
	in := choice("in", "key", "value", "both")
	q := Search{keys: in != "value", values: in != "key", ignoreCase: choice("case", "exact", "ignore") == "ignore"}
	if text == "" || len(text) > maxSearchText {
		return q, fmt.Errorf(`"q" must be the text to search for, of 1 to %d bytes`, maxSearchText)
	}
	q.text = q.fold(text)
	q.glob = choice("match", "substring", "glob") == "glob"
	if q.glob && (!q.keys || !utf8.ValidString(q.text)) {
		return q, errors.New(`match=glob is for keys, and needs a "q" in UTF-8`)
	}
	return q, nil
}

// MatchesKey reports whether a key is found, whatever its value.
func (q *Search) MatchesKey(key string) bool {
	if q.glob {
		return matchGlob(q.text, q.fold(key))
	}
	return q.keys && q.contains(key)
}

// KeyWork returns how many bytes MatchesKey compares at worst, beyond reading the key once.
func (q *Search) KeyWork(key string) int {
	if q.glob {
		return len(q.text) * len(key)
	}
	return 0
}

// InValues reports whether the search looks at values, so that they must be read.
func (q *Search) InValues() bool { return q.values }

// MatchesValue reports whether a key is found by its value.
func (q *Search) MatchesValue(value string) bool { return q.values && q.contains(value) }

func (q *Search) contains(s string) bool { return strings.Contains(q.fold(s), q.text) }

func (q *Search) fold(s string) string {
	if q.ignoreCase {
		return strings.ToLower(s)
	}
	return s
}

// matchGlob reports whether all of text matches pattern, in which * is any text and ?
// one character. A regular expression would take a second for a long key and many stars.
func matchGlob(pattern, text string) bool {
	p, t := 0, 0
	afterStar, starEnd := 0, 0 // of the last star, in pattern and text; earlier stars never need to grow
	for t < len(text) {
		switch more := p < len(pattern); {
		case more && pattern[p] == '*':
			p++
			afterStar, starEnd = p, t
		case more && pattern[p] == '?':
			_, size := utf8.DecodeRuneInString(text[t:])
			p, t = p+1, t+size
		case more && pattern[p] == text[t]:
			p, t = p+1, t+1
		case afterStar == 0:
			return false
		default:
			_, size := utf8.DecodeRuneInString(text[starEnd:])
			starEnd += size
			p, t = afterStar, starEnd
		}
	}
	return strings.TrimLeft(pattern[p:], "*") == ""
}

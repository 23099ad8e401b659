package main

import (
	"regexp"
	"slices"
	"strconv"
)

// templates matches ${NAME} and ${NAME ARGUMENT}. They stand for values that each server has chosen itself.
var templates = regexp.MustCompile(`\$\{[^}]*\}`)

// expand replaces each template in s by the value of the text between its braces.
func expand(s string, value func(template string) string) string {
	return templates.ReplaceAllStringFunc(s, func(t string) string { return value(t[2 : len(t)-1]) })
}

// expand returns the request as it goes to the server with these values.
func (r request) expand(value func(template string) string) request {
	r.target, r.body, r.header = expand(r.target, value), expand(r.body, value), slices.Clone(r.header)
	for i, line := range r.header {
		r.header[i] = expand(line, value)
	}
	return r
}

// atoi parses a number in a template. It returns 0 for an invalid one.
func atoi(s string) int {
	n, _ := strconv.Atoi(s)
	return n
}

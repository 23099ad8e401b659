package main

import (
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

// copyPrefix begins the name of a response that is a copy for generators. The page shows the original.
const copyPrefix = "Other"

// responses writes the responses and the response headers that operations share.
func (p *page) responses(c *openapi3.Components) {
	var responses, headers [][]string
	for _, name := range sortedKeys(c.Responses) {
		if !strings.HasPrefix(name, copyPrefix) {
			responses = append(responses, []string{name, describe(c.Responses[name].Value)})
		}
	}
	for _, name := range sortedKeys(c.Headers) {
		headers = append(headers, []string{code(name), c.Headers[name].Value.Description})
	}
	p.paragraph("## Responses")
	p.table([]string{"response", "meaning"}, responses)
	p.table([]string{"header", "meaning"}, headers)
}

package main

import (
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

// etcdNote ends the description of what etcd does not have.
const etcdNote = "Not in etcd."

// parameters writes one row for each name of a parameter. A name that has several meanings gets
// them all, so each of those descriptions must say where it applies.
func (p *page) parameters(operations []operation) {
	type row struct{ in, types, meanings []string }
	rows := make(map[string]*row)
	for _, op := range operations {
		for _, v := range op.parameters() {
			if rows[v.Name] == nil {
				rows[v.Name] = new(row)
			}
			r := rows[v.Name]
			r.in = addOnce(r.in, v.In)
			for choice := range strings.SplitSeq(typeOf(v.Schema), " or ") {
				r.types = addOnce(r.types, choice)
			}
			r.meanings = addOnce(r.meanings, strings.TrimSpace(v.Description))
		}
	}
	var table [][]string
	for _, name := range sortedKeys(rows) {
		r := rows[name]
		meaning := strings.Join(r.meanings, " ")
		if strings.Contains(meaning, etcdNote) {
			meaning = strings.ReplaceAll(meaning, " "+etcdNote, "") + " " + etcdNote
		}
		table = append(table, []string{code(name), strings.Join(r.in, " or "), strings.Join(r.types, " or "), meaning})
	}
	p.paragraph("## Parameters")
	p.table([]string{"parameter", "in", "type", "meaning"}, table)
}

func addOnce(list []string, item string) []string {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

// responses writes the responses and the response headers that operations share.
func (p *page) responses(c *openapi3.Components) {
	var responses, headers [][]string
	for _, name := range sortedKeys(c.Responses) {
		responses = append(responses, []string{name, describe(c.Responses[name].Value)})
	}
	for _, name := range sortedKeys(c.Headers) {
		headers = append(headers, []string{code(name), c.Headers[name].Value.Description})
	}
	p.paragraph("## Responses")
	p.table([]string{"response", "meaning"}, responses)
	p.table([]string{"header", "meaning"}, headers)
}

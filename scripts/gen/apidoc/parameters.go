package main

import (
	"fmt"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

// parameters writes a table of the operation's parameters. A parameter that has the same row earlier in the
// section gets only a link to that place, in the list items that are returned.
func (p *page) parameters(op operation) (items []string) {
	var rows [][]string
	var places []string
	repeated := make(map[string][]string) // names, by the place of their rows
	for _, v := range op.parameters() {
		row := []string{code(v.Name), parameterType(v), v.Description}
		key := strings.Join(row, "\n")
		place, described := p.described[key]
		if !described {
			p.described[key], rows = op.title, append(rows, row)
			continue
		}
		if v.In == openapi3.ParameterInPath {
			continue // the heading has it
		}
		if repeated[place] == nil {
			places = append(places, place)
		}
		repeated[place] = append(repeated[place], code(v.Name))
	}
	p.table([]string{"parameter", "type", "meaning"}, rows)
	for _, place := range places {
		items = append(items, "As in "+link(place)+": "+strings.Join(repeated[place], ", ")+".")
	}
	return items
}

// parameterType returns the type of a parameter, its place unless that is the query, and its default.
func parameterType(v *openapi3.Parameter) string {
	text := typeOf(v.Schema)
	if v.In != openapi3.ParameterInQuery {
		text += ", " + v.In
	}
	if v.Required && v.In != openapi3.ParameterInPath {
		text += ", required"
	}
	if value := v.Schema.Value.Default; value != nil {
		text += ", default " + code(fmt.Sprint(value))
	}
	return text
}

package main

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

const preface = `<!-- Generated from openapi/openapi.yaml by "go generate ./openapi". Do not edit. -->

# API reference

A running member shows this reference at <http://127.0.0.1:2379/docs/>, where requests can be tried. Every GET also has a HEAD.
A test runs the examples on this page in order against a new member; "…" stands for what differs from run to run.`

// page is Markdown being written.
type page struct{ strings.Builder }

type operation struct {
	*openapi3.Operation
	title          string // method and path
	pathParameters openapi3.Parameters
}

// render returns the page for an OpenAPI document.
func render(source string) (string, error) {
	doc, err := openapi3.NewLoader().LoadFromData([]byte(source))
	if err != nil {
		return "", err
	}
	byTag := operationsByTag(doc, source)
	var p page
	p.paragraph(preface)
	p.paragraph(doc.Info.Description)
	var contents [][]string
	for _, tag := range doc.Tags {
		for _, op := range byTag[tag.Name] {
			contents = append(contents, []string{link(op.title), op.Summary})
		}
	}
	p.table([]string{"request", "what it does"}, contents)
	for _, tag := range doc.Tags {
		p.paragraph("## " + strings.ToUpper(tag.Name[:1]) + tag.Name[1:])
		p.paragraph(tag.Description)
		for _, op := range byTag[tag.Name] {
			p.operation(op)
		}
		delete(byTag, tag.Name)
	}
	if len(byTag) > 0 {
		return "", fmt.Errorf("each operation needs exactly one of the document's tags, not %q", sortedKeys(byTag))
	}
	p.paragraph("## Schemas")
	for _, name := range sortedKeys(doc.Components.Schemas) {
		schema := doc.Components.Schemas[name].Value
		p.paragraph("### " + name)
		p.paragraph(schema.Description)
		p.table([]string{"field", "type", "meaning"}, fields("", schema))
	}
	return strings.TrimSpace(p.String()) + "\n", nil
}

// operationsByTag lists operations with their paths in the order of the source.
// Writes come before reads, so that the examples of reads have something to show.
func operationsByTag(doc *openapi3.T, source string) map[string][]operation {
	position := func(path string) int { return strings.Index(source, "\n  "+path+":") }
	paths := slices.SortedFunc(maps.Keys(doc.Paths.Map()), func(a, b string) int { return position(a) - position(b) })
	byTag := make(map[string][]operation)
	for _, path := range paths {
		item := doc.Paths.Value(path)
		for _, method := range []string{"PUT", "POST", "GET", "DELETE"} {
			if op := item.GetOperation(method); op != nil {
				tag := strings.Join(op.Tags, ",")
				byTag[tag] = append(byTag[tag], operation{op, method + " " + path, item.Parameters})
			}
		}
	}
	return byTag
}

func (p *page) operation(op operation) {
	p.paragraph("### " + op.title)
	p.paragraph(op.Summary + ".")
	p.paragraph(op.Description)
	if session, ok := op.Extensions["x-curl"].(string); ok {
		p.paragraph("```console\n" + session + "```")
	}
	var parameters [][]string
	for _, ref := range slices.Concat(op.pathParameters, op.Parameters) {
		v := ref.Value
		parameters = append(parameters, []string{code(v.Name), v.In, typeOf(v.Schema), v.Description})
	}
	p.table([]string{"parameter", "in", "type", "meaning"}, parameters)
	if body := op.RequestBody; body != nil {
		p.paragraph("Body: " + contentOf(body.Value.Content) + ". " + body.Value.Description)
	}
	p.table([]string{"status", "body", "headers", "meaning"}, responseRows(op.Responses))
}

// responseRows has one row for all statuses that share a response.
func responseRows(responses *openapi3.Responses) [][]string {
	var rows [][]string
	for _, status := range sortedKeys(responses.Map()) {
		r := responses.Value(status).Value
		row := []string{status, contentOf(r.Content), strings.Join(sortedKeys(r.Headers), ", "), *r.Description}
		if i := slices.IndexFunc(rows, func(other []string) bool { return slices.Equal(other[1:], row[1:]) }); i >= 0 {
			rows[i][0] += ", " + status
		} else {
			rows = append(rows, row)
		}
	}
	return rows
}

func (p *page) paragraph(text string) {
	if text = strings.TrimSpace(text); text != "" {
		p.WriteString(text + "\n\n")
	}
}

func (p *page) table(head []string, rows [][]string) {
	if len(rows) == 0 {
		return
	}
	escape := strings.NewReplacer("\n", " ", "|", `\|`)
	for _, row := range append([][]string{head, slices.Repeat([]string{"---"}, len(head))}, rows...) {
		for _, cell := range row {
			p.WriteString("| " + escape.Replace(strings.TrimSpace(cell)) + " ")
		}
		p.WriteString("|\n")
	}
	p.WriteString("\n")
}

var notInAnchor = regexp.MustCompile(`[^\w -]`)

// link refers to a heading of the page, by the anchor that GitHub gives it.
func link(heading string) string {
	return "[" + heading + "](#" + strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-") + ")"
}

func code(text string) string { return "`" + text + "`" }

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

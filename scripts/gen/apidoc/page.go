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

This page describes every route of witan's HTTP API. To try requests in a browser, open <http://127.0.0.1:2379/docs/> on a running member.
To [generate a client](generators.md), start with the [small OpenAPI document for applications](../openapi/openapi-app.json).
[Conventions](#conventions) explains the general rules and the error codes. [Responses](#responses) and [Schemas](#schemas) describe
the responses and data types that several routes share.

Send parameters in the query string, unless the type column says "path" or "header". Request and response bodies are JSON,
unless another media type is given. Every route that supports GET also supports HEAD.

The examples build on each other, and are tested in order against a new member. In their output, "…" replaces text that varies between runs.`

// page is Markdown being written.
type page struct {
	strings.Builder
	described map[string]string // for each row of a parameter in this section, the title of its operation
}

type operation struct {
	*openapi3.Operation
	title          string // method and path
	pathParameters openapi3.Parameters
	aliases        []string // the titles of operations that are the same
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
	for _, tag := range doc.Tags {
		p.paragraph("## " + strings.ToUpper(tag.Name[:1]) + tag.Name[1:])
		p.paragraph(tag.Description)
		p.described = make(map[string]string)
		for _, op := range foldAliases(p.calls(byTag[tag.Name])) {
			p.operation(op)
		}
		delete(byTag, tag.Name)
	}
	if len(byTag) > 0 {
		return "", fmt.Errorf("each operation needs exactly one of the document's tags, not %q", sortedKeys(byTag))
	}
	const heading = "## Conventions"
	_, conventions, _ := strings.Cut(doc.Info.Description, heading+"\n\n") // the page has its own preface
	p.paragraph(heading)
	p.paragraph(conventions)
	p.responses(doc.Components)
	p.paragraph("## Schemas")
	for _, name := range sortedKeys(doc.Components.Schemas) {
		schema := doc.Components.Schemas[name].Value
		if isMessage(schema) {
			continue
		}
		p.paragraph("### " + name)
		p.paragraph(schema.Description)
		p.list(fieldItems(fields("", schema)))
	}
	p.messages(doc.Components.Schemas)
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
		for _, method := range []string{"PUT", "POST", "PATCH", "GET", "DELETE"} {
			if op := item.GetOperation(method); op != nil {
				tag := strings.Join(op.Tags, ",")
				byTag[tag] = append(byTag[tag], operation{Operation: op, title: method + " " + path, pathParameters: item.Parameters})
			}
		}
	}
	return byTag
}

// foldAliases makes one operation of neighbours with the same summary.
func foldAliases(operations []operation) (folded []operation) {
	for _, op := range operations {
		if last := len(folded) - 1; last >= 0 && folded[last].Summary == op.Summary {
			folded[last].aliases = append(folded[last].aliases, code(op.title))
		} else {
			folded = append(folded, op)
		}
	}
	return folded
}

// operation writes the section of one request. It only names the shared responses.
func (p *page) operation(op operation) {
	p.paragraph("### " + op.title)
	p.paragraph(op.Summary + ". " + op.Description)
	if len(op.aliases) > 0 {
		p.paragraph("This also applies to " + strings.Join(op.aliases, ", ") + ".")
	}
	if session, ok := op.Extensions["x-curl"].(string); ok {
		p.paragraph("```console\n" + session + "```")
	}
	items := p.parameters(op)
	if body := op.RequestBody; body != nil {
		items = append(items, "Body: "+contentOf(body.Value.Content)+". "+body.Value.Description)
	}
	p.list(append(items, responseItems(op.Responses)...))
}

func (op operation) parameters() (all []*openapi3.Parameter) {
	for _, ref := range slices.Concat(op.pathParameters, op.Parameters) {
		all = append(all, ref.Value)
	}
	return all
}

// responseItems has a list item for each response of the operation's own, and one for all that are
// shared.
func responseItems(responses *openapi3.Responses) (items []string) {
	var order, shared []string
	statuses := make(map[string][]string) // by the reference or the text of their response
	for _, status := range sortedKeys(responses.Map()) {
		text := strings.Replace(responses.Value(status).Ref, "/"+copyPrefix, "/", 1)
		if text == "" {
			text = describe(responses.Value(status).Value)
		}
		if statuses[text] == nil {
			order = append(order, text)
		}
		statuses[text] = append(statuses[text], strings.Replace(status, "default", "other errors", 1))
	}
	for _, text := range order {
		list := strings.Join(statuses[text], ", ")
		if name, ok := strings.CutPrefix(text, "#/components/responses/"); ok {
			shared = append(shared, list+" ["+name+"](#responses)")
		} else {
			items = append(items, list+": "+text)
		}
	}
	if len(shared) > 0 {
		items = append(items, strings.Join(shared, "; ")+".")
	}
	return items
}

// describe returns the meaning, the body and the headers of a response as one line.
func describe(r *openapi3.Response) string {
	text := *r.Description
	if len(r.Content) > 0 {
		text += " Body: " + contentOf(r.Content) + "."
	}
	if len(r.Headers) > 0 {
		text += " Headers: " + strings.Join(sortedKeys(r.Headers), ", ") + "."
	}
	return text
}

func (p *page) paragraph(text string) {
	if text = strings.TrimSpace(text); text != "" {
		p.WriteString(text + "\n\n")
	}
}

func (p *page) list(items []string) {
	for _, item := range items {
		p.WriteString("- " + strings.TrimSpace(item) + "\n")
	}
	p.WriteString("\n")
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

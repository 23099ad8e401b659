package configfile

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"
)

// Line returns the line of a field in an entry of a top-level list, or that of the entry if it lacks the field.
// index counts through all documents. The result is 0 if the line is not known, as in TOML's inline tables.
func Line(source, extension, list string, index int, field string) int {
	if extension == ".toml" {
		return tomlLine(source, list, index, field)
	}
	var entries []*yaml.Node
	for _, document := range yamlDocuments(asYAML(source, extension)) {
		if _, value := yamlField(document, list); value != nil {
			entries = append(entries, value.Content...)
		}
	}
	if index >= len(entries) {
		return 0
	}
	if key, _ := yamlField(entries[index], field); key != nil {
		return key.Line
	}
	return entries[index].Line
}

// yamlDocuments returns the top nodes of the documents before the first syntax error.
func yamlDocuments(source string) (tops []*yaml.Node) {
	decoder := yaml.NewDecoder(strings.NewReader(source))
	for {
		var document yaml.Node
		if decoder.Decode(&document) != nil {
			return tops
		}
		tops = append(tops, document.Content...)
	}
}

func yamlField(mapping *yaml.Node, name string) (key, value *yaml.Node) {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == name {
			return mapping.Content[i], mapping.Content[i+1]
		}
	}
	return nil, nil
}

// yamlFieldAt returns the innermost field whose value has a node at mark, or "". outer is the field that n is in.
func yamlFieldAt(n *yaml.Node, mark yaml.Mark, outer string) string {
	for i, child := range n.Content {
		field := outer
		if n.Kind == yaml.MappingNode {
			if i%2 == 0 {
				continue
			}
			field = n.Content[i-1].Value
		}
		if child.Line == mark.Line && child.Column == mark.Column {
			return field
		}
		if found := yamlFieldAt(child, mark, field); found != "" {
			return found
		}
	}
	return ""
}

// tomlLine searches the text, because the library exports no positions.
func tomlLine(source, list string, index int, field string) int {
	headers := regexp.MustCompile(`(?mi)^[ \t]*\[\[[ \t]*`+regexp.QuoteMeta(list)+`[ \t]*\]\]`).FindAllStringIndex(source, -1)
	if index >= len(headers) {
		return 0
	}
	start, end := headers[index][0], len(source)
	if index+1 < len(headers) {
		end = headers[index+1][0]
	}
	return lineAt(source, start+max(tomlOffset(source[start:end], field), 0))
}

// tomlOffset returns where the first line begins that sets a field or opens its table, or -1.
func tomlOffset(source, field string) int {
	at := regexp.MustCompile(`(?mi)^[ \t]*(\[+([\w.]+\.)?)?["']?` + regexp.QuoteMeta(field) + `["']?[ \t]*[=.\]]`).FindStringIndex(source)
	if at == nil {
		return -1
	}
	return at[0]
}

func lineAt(source string, offset int) int { return 1 + strings.Count(source[:offset], "\n") }

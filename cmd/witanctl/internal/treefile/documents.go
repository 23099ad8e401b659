package treefile

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

// maxListedDocuments is how many documents an error describes.
const maxListedDocuments = 100

var errManyDocuments = errors.New("there is more than one document")

// labelNames are the settings that tell documents apart in Spring and in Kubernetes. No other value is shown, since
// it may be a secret.
var labelNames = []string{"spring.config.activate.on-profile", "spring.profiles", "kind", "metadata.name"}

// document describes one document of a file, so that a user can pick it. Empty documents have none.
type document struct {
	line   int
	first  string // the name of its first setting
	labels []string
}

// add takes the next setting, whose name is a path with dots.
func (d *document) add(name, text string) {
	if d.first == "" {
		d.first = name
	}
	if text != "" && slices.Contains(labelNames, name) {
		d.labels = append(d.labels, fmt.Sprintf("%s %.60q", name, text))
	}
}

// addYAML takes the settings of a mapping, down to a depth.
func (d *document) addYAML(prefix string, n *yaml.Node, depth int) {
	if n.Kind != yaml.MappingNode || depth == 0 {
		return
	}
	for entry := range slices.Chunk(n.Content, 2) {
		d.add(prefix+entry[0].Value, entry[1].Value)
		d.addYAML(prefix+entry[0].Value+".", entry[1], depth-1)
	}
}

func describeYAML(root *yaml.Node, lineShift int) document {
	const labelDepth = 4
	d := document{line: root.Line + lineShift}
	d.addYAML("", root, labelDepth)
	return d
}

// chooseDocument returns the position of the document that Options.Document asks for.
func chooseDocument(all []document, number int) (int, error) {
	switch {
	case len(all) == 0:
		return 0, errEmpty
	case number > len(all):
		return 0, fmt.Errorf("--document %d: the file has only %s (%s)", number, cli.Count(len(all), "document"), listDocuments(all))
	case number == 0 && len(all) > 1:
		return 0, errorAt(all[1].line, "%w; pick one with --document N (%s)", errManyDocuments, listDocuments(all))
	}
	return max(number-1, 0), nil
}

func listDocuments(all []document) string {
	var text strings.Builder
	for i, d := range all {
		if i == maxListedDocuments {
			fmt.Fprintf(&text, "; and %d more", len(all)-i)
			break
		}
		fmt.Fprintf(&text, "; %d: line %d", i+1, d.line)
		if len(d.labels) > 0 {
			text.WriteString(", " + strings.Join(d.labels, ", "))
		} else if d.first != "" {
			fmt.Fprintf(&text, ", begins with %.60q", d.first)
		}
	}
	return strings.TrimPrefix(text.String(), "; ")
}

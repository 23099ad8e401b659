package treefile

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v4"
)

var nameAndNoBreakSpace = regexp.MustCompile(`^[\w.-]+:\x{a0}`)

// isPastedEntry reports whether the text on the lines below a name is a map but for a no-break space. YAML reads that
// as one value, which would replace the whole map of an earlier layer.
func isPastedEntry(name, content *yaml.Node) bool {
	isPlainText := content.Kind == yaml.ScalarNode && content.Style == 0
	return isPlainText && content.Line > name.Line && nameAndNoBreakSpace.MatchString(content.Value)
}

// pasteHint returns a suffix for a syntax error in a line, if pasting has left something there that the parsers do
// not name. It also looks at the line before, because YAML often notices an error one line late.
func pasteHint(text string, line int) string {
	number := 0
	for content := range strings.Lines(text) {
		number++
		switch {
		case number != line && number != line-1:
		case strings.HasPrefix(content, "```"):
			return "; remove the Markdown code fence"
		case strings.Contains(content, "\u00a0"):
			return "; check the no-break space (U+00A0) in this line or the one before"
		}
	}
	return ""
}

package treefile

import (
	"encoding/json"
	"iter"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/magiconair/properties"
)

const (
	propertySpace = " \t\f"
	// pemBoundary begins the first and the last line of a key or certificate in PEM.
	pemBoundary = "-----"
)

// surrogatePair matches Java's escapes for one character above U+FFFF, or an escaped backslash, which begins none.
var surrogatePair = regexp.MustCompile(`\\\\|\\u[dD][89abAB][[:xdigit:]]{2}\\u[dD][c-fC-F][[:xdigit:]]{2}`)

// decodeProperties reads a file as Java's resource bundles do, so the last value of a name counts.
// As in Spring Boot, the line "#---" begins another document, unless it touches a comment.
func (l *loader) decodeProperties(text string) (map[string]value, error) {
	library := properties.Loader{Encoding: properties.UTF8, DisableExpansion: true}
	var documents []document
	var contents []map[string]value
	begins, previous := true, ""
	for number, line := range logicalLines(lineEnds.Replace(text)) {
		if previous != "" && strings.HasPrefix(line, previous[:1]) && (isSeparator(line) || isSeparator(previous)) {
			begins = len(documents) == 0 || begins && isSeparator(line) // the dashes only frame a comment
		} else if isSeparator(line) {
			begins = true
		}
		previous = line
		if isComment(line) {
			continue
		}
		if !utf8.ValidString(line) {
			return nil, errNotUTF8(number)
		}
		p, err := library.LoadBytes([]byte(joinSurrogates(line)))
		if err != nil { // its text may have the value
			return nil, errorAt(number, `not a property: the name is empty, or \u lacks its four hex digits; a backslash is written \\`)
		}
		for name, text := range p.Map() {
			// The lines of the key have become names, which later errors and the plan would quote.
			if strings.HasPrefix(name, pemBoundary) {
				return nil, errorAt(number, `a name begins with %s, as when a PEM key is pasted; `+
					`end each line of a value but the last with \n\, and begin a comment with #`, pemBoundary)
			}
			if begins {
				documents, contents, begins = append(documents, document{line: number}), append(contents, map[string]value{}), false
			}
			documents[len(documents)-1].add(name, text)
			contents[len(contents)-1][name] = value{Kind: scalar, Text: text, Line: number}
		}
	}
	i, err := chooseDocument(documents, l.Document)
	if err != nil {
		return nil, err
	}
	return contents[i], nil
}

func isComment(line string) bool {
	return strings.IndexAny(strings.TrimLeft(line, propertySpace), "#!") == 0
}

func isSeparator(line string) bool {
	line = strings.TrimRight(line, propertySpace)
	return line == "#---" || line == "!---"
}

// logicalLines yields each line with its number and its continuations. The library continues only values.
func logicalLines(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		var parts []string
		for i, line := range strings.Split(text+"\n", "\n") {
			trimmed := strings.TrimLeft(line, propertySpace)
			inComment := len(parts) == 0 && isComment(line)
			if len(parts) > 0 {
				line = trimmed
			}
			if backslashes := len(line) - len(strings.TrimRight(line, `\`)); backslashes%2 == 1 && !inComment {
				parts = append(parts, line[:len(line)-1])
				continue
			}
			if !yield(i+1-len(parts), strings.Join(parts, "")+line) {
				return
			}
			parts = nil
		}
	}
}

// joinSurrogates decodes the pairs in a line. The library would turn each half into U+FFFD.
func joinSurrogates(line string) string {
	return surrogatePair.ReplaceAllStringFunc(line, func(match string) string {
		if match != `\\` {
			_ = json.Unmarshal([]byte(`"`+match+`"`), &match) // JSON has the same escapes
		}
		return match
	})
}

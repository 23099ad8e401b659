package treefile

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const (
	// maxExpandedBytes is how much references may add to a file, since each line can double a value.
	maxExpandedBytes  = 64 << 20
	maxReferenceDepth = 100

	literalAdvice = "for a literal $, write $$ or put the value in single quotes"
)

var (
	// envStatement matches an assignment. Its group is the value if that is in single quotes.
	envStatement = regexp.MustCompile(`(?m)^[^#=:\n]+[=:][\t\v\f \x{85}\x{a0}]*(?s:('(?:\\.|[^'\\])*')|"(?:\\.|[^"\\])*")?.*`)
	// reference matches $$, $NAME, and the start of ${…}.
	reference = regexp.MustCompile(`\$(?:[${]|[A-Za-z_]\w*)`)
	// bracedReference matches the inside of ${…}: a name, and optionally a colon, an operator and its argument.
	bracedReference = regexp.MustCompile(`(?s)^([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?$`)
	// anyBraced matches ${NAME} with whatever operator, since each dotenv library has its own.
	anyBraced = regexp.MustCompile(`\$\{[A-Za-z_][^}]*\}`)

	errBadReference = errors.New("a reference is not of the form ${NAME} or ${NAME:-default}; " + literalAdvice)
)

// resolveReferences expands the references in the variables of a valid .env file, or only checks them.
// It parses each statement again, because a reference means the value that a name has at that line.
func (l *loader) resolveReferences(text string, variables map[string]string, lines map[string]int) error {
	if l.KeepReferences {
		return nil
	}
	e := expander{defined: map[string]string{}}
	refers := map[string]bool{}
	for _, at := range envStatement.FindAllStringSubmatchIndex(text, -1) {
		assigned, err := parseEnv(text[at[0]:at[1]])
		if err != nil {
			return err
		}
		singleQuoted := at[2] >= 0
		for name, content := range assigned {
			refers[name] = !singleQuoted && reference.MatchString(content)
			if refers[name] && l.Expand {
				content, err = e.expand(content, 0)
			}
			if err != nil {
				return errorAt(lineAt(text, at[0]), "cannot expand %q: %w", name, err)
			}
			e.defined[name] = content
		}
	}
	if l.Expand {
		maps.Copy(variables, e.defined)
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(refers)) {
		switch {
		case !refers[name]:
		case hasClearReference(variables[name], variables):
			return errorAt(lines[name], "the value of %q refers to a variable; add --expand to resolve references, "+
				"or --expand=false to store them as text, or put the value in single quotes", name)
		default:
			l.warnf("the value of %q keeps its $ as text; add --expand if it refers to a variable, or put the value in single quotes", name)
		}
	}
	return nil
}

// hasClearReference reports whether a value has a ${NAME}, or a $NAME that the file defines. Any other "$" is more
// likely a part of a password or a hash.
func hasClearReference(content string, variables map[string]string) bool {
	isDefined := func(match string) bool {
		_, found := variables[match[1:]]
		return found
	}
	return anyBraced.MatchString(content) || slices.ContainsFunc(reference.FindAllString(content, -1), isDefined)
}

// expander implements Compose's interpolation. Compose's own package replaces an undefined name with nothing and
// logs that name, which would both shorten and reveal a password that contains a "$".
type expander struct {
	defined map[string]string
	added   int // bytes
}

func (e *expander) expand(text string, depth int) (string, error) {
	if depth > maxReferenceDepth {
		return "", fmt.Errorf("references are nested more than %d levels deep", maxReferenceDepth)
	}
	var result strings.Builder
	for at := reference.FindStringIndex(text); at != nil; at = reference.FindStringIndex(text) {
		result.WriteString(text[:at[0]])
		replacement, rest, err := e.resolve(text[at[0]+1:at[1]], text[at[1]:], depth)
		if err != nil {
			return "", err
		}
		e.added += len(replacement)
		if e.added > maxExpandedBytes {
			return "", fmt.Errorf("the references stand for more than %d MiB", maxExpandedBytes>>20)
		}
		result.WriteString(replacement)
		text = rest
	}
	return result.String() + text, nil
}

// resolve returns the value of one reference, and the text that follows it. token is what reference has matched
// after the "$".
func (e *expander) resolve(token, after string, depth int) (replacement, rest string, err error) {
	switch token {
	case "$":
		return "$", after, nil
	case "{":
		end := closingBrace(after)
		if end < 0 {
			return "", "", errBadReference
		}
		replacement, err = e.resolveBraced(after[:end], depth)
		return replacement, after[end+1:], err
	}
	replacement, found := e.defined[token]
	if !found { // the name is not shown, since it may be the rest of a password
		return "", "", errors.New("it may refer to an undefined variable, and the environment is not used; " +
			"define each $NAME with NAME=value on an earlier line, or, " + literalAdvice)
	}
	return replacement, after, nil
}

func (e *expander) resolveBraced(inside string, depth int) (string, error) {
	match := bracedReference.FindStringSubmatch(inside)
	if match == nil {
		return "", errBadReference
	}
	name := match[1]
	content, set := e.defined[name]
	if match[2] == ":" && content == "" {
		set = false
	}
	switch operator := match[3]; {
	case operator == "-" && !set, operator == "+" && set:
		return e.expand(match[4], depth+1)
	case set, operator == "+":
		return content, nil
	}
	return "", fmt.Errorf("no earlier line gives %s a value, and the environment is not used; set it above, or write ${%[1]s:-default}", name)
}

// closingBrace returns the offset of the first "}" that no "{" in text opens, or -1.
func closingBrace(text string) int {
	open := 0
	for i, c := range text {
		switch c {
		case '{':
			open++
		case '}':
			open--
		}
		if open < 0 {
			return i
		}
	}
	return -1
}

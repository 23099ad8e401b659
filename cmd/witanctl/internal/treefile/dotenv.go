package treefile

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/compose-spec/compose-go/v2/dotenv"
)

// A .env file is read by Docker Compose's parser. That parser always expands variables, and misses two kinds of
// comments that shells and the dotenv libraries of PHP, Node and Python agree on. So the text gets marks, which
// are taken out of the values again. Each mark has a NUL, which the file cannot have.
const (
	// dollarMark replaces "$". Where the parser reads `\$` as an escape, it makes "\a" of the mark's first letter.
	dollarMark = "a\x00d"
	// escapedDollar is what the parser makes of `\$`.
	escapedDollar = "\a\x00d"
	// commentMark stands before a "#" that follows white space. If the parser finds a comment there, the value ends
	// with the mark's first half.
	commentMark = commentCut + " "
	commentCut  = "\x00c"

	quoteAdvice = "put a value of several lines in quotes"
)

var (
	// firstComment matches a line up to the comment behind a value without quotes.
	firstComment = regexp.MustCompile(`(?m)^([ \t]*(?:export[ \t]+)?[\w.-]+[ \t]*=(?:[ \t]*[^\s"'].*?)??[ \t]+)#`)
	// innerHash matches a value without quotes that has a "#" in its first word.
	innerHash = regexp.MustCompile(`(?m)^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*=(?:[ \t]*[^\s"'#]+)?#`)
	// quotedValue matches a name, its value in quotes unless they stay open, and any text that follows them.
	quotedValue = regexp.MustCompile(`(?ms)^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*=[ \t]*(?:("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*')[ \t\pZ]*([^\s#])?|["'])`)
	// quotedInput matches the end of the parser's errors, which may show a secret.
	quotedInput = regexp.MustCompile(`(?s)(quoted value|variable name) .*`)

	unmark = strings.NewReplacer(dollarMark, "$", commentMark, "")
)

// decodeEnv reads a .env file. The last value of a name counts.
func (l *loader) decodeEnv(text string) (map[string]value, error) {
	text = normalizeEnv(text)
	if err := checkQuotes(text); err != nil {
		return nil, err
	}
	lines, err := checkStatements(text)
	if err != nil {
		return nil, err
	}
	variables, err := parseEnv(text)
	if err != nil {
		return nil, err
	}
	if err := l.resolveReferences(text, variables, lines); err != nil {
		return nil, err
	}
	entries := map[string]value{}
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		content := strings.ReplaceAll(variables[name], escapedDollar, "$")
		entries[name] = value{Kind: scalar, Text: content, Line: lines[name]}
		if strings.Trim(content, "=") == "" && VariableName(name) != name {
			// The name is not quoted, because it may be the end of a secret in base64.
			l.warnf("line %d has no value, and env will pass it under another name; %s", lines[name], quoteAdvice)
		} else {
			l.warnOfName(name, variables)
		}
		if strings.HasPrefix(content, "`") {
			l.warnf("the value of %q keeps its backticks, which Node would take for quotes", name)
		}
		if !utf8.ValidString(content) {
			return nil, errNotUTF8(lines[name])
		}
	}
	for _, match := range innerHash.FindAllStringSubmatch(text, -1) {
		if strings.Contains(variables[match[1]], "#") {
			l.warnf(`the value of %q keeps its "#", where Laravel and Node would end it; put the value in quotes`, match[1])
		}
	}
	return entries, nil
}

// checkStatements fails at the first line that is neither a comment nor a part of an assignment. It returns the last line
// at which each name is assigned.
func checkStatements(text string) (lines map[string]int, _ error) {
	lines = map[string]int{}
	number, done := 1, 0
	skipTo := func(end int) error {
		for line := range strings.Lines(text[done:end]) {
			switch content := strings.TrimSpace(line); {
			case content == "", content[0] == '#':
			case content[0] == '=':
				return errorAt(number, `there is no name before the "="`)
			default:
				return errorAt(number, `there is no "="; write NAME=value, and %s`, quoteAdvice)
			}
			number += strings.Count(line, "\n")
		}
		return nil
	}
	for _, at := range envStatement.FindAllStringIndex(text, -1) {
		if err := skipTo(at[0]); err != nil {
			return nil, err
		}
		statement := text[at[0]:at[1]]
		name := strings.Fields(statement[:strings.IndexAny(statement, "=:")]) // it may follow "export"
		if len(name) == 0 {
			return nil, errorAt(number, `there is no name before the "="`)
		}
		if !utf8.ValidString(name[len(name)-1]) {
			return nil, errNotUTF8(number)
		}
		lines[name[len(name)-1]] = number
		number += strings.Count(statement, "\n")
		done = at[1]
	}
	return lines, skipTo(len(text))
}

// parseEnv returns the unexpanded values, which may contain escapedDollar.
func parseEnv(text string) (map[string]string, error) {
	marked := firstComment.ReplaceAllString(strings.ReplaceAll(text, "$", dollarMark), "${1}"+commentMark+"#")
	variables, err := dotenv.UnmarshalWithLookup(marked+"\n", func(string) (string, bool) { return "", false })
	if err != nil {
		message := strings.Replace(quotedInput.ReplaceAllString(err.Error(), "$1"), `"\x00"`, `"$"`, 1)
		return nil, errors.New(message)
	}
	for name, content := range variables {
		content, commented := strings.CutSuffix(content, commentCut)
		if commented {
			content = strings.TrimRight(content, " \t")
		}
		variables[name] = unmark.Replace(content)
	}
	return variables, nil
}

// warnOfName warns if witanctl env will not pass one of the variables under its own name.
func (l *loader) warnOfName(name string, variables map[string]string) {
	passed := VariableName(name)
	other, taken := variables[passed]
	switch {
	case name[0] == '_' && l.Layout == V2:
		l.warnf("env will not pass %q, because v2 hides names that begin with _", name)
	case !taken:
		l.warnf("env will pass %q as %s", name, passed)
	case passed != name && other == variables[name]: // warnOfConflicts reports different values
		l.warnf("env will pass both %q and %q as the one variable %s", passed, name, passed)
	}
}

// checkQuotes fails unless each quoted value ends with its quote. The parser would take the rest for the next name.
func checkQuotes(text string) error {
	for _, at := range quotedValue.FindAllStringSubmatchIndex(text, -1) {
		if open, goesOn := at[4] < 0, at[6] >= 0; open || goesOn {
			return errorAt(lineAt(text, at[0]), `the value of %q does not end with its closing quote; a quote inside it is written \" or \'`, text[at[2]:at[3]])
		}
	}
	return nil
}

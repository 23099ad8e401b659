package treefile

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/dotenv"
)

// A .env file is read by Docker Compose's parser. That parser always expands variables, and misses two kinds of
// comments that shells and the dotenv libraries of PHP, Node and Python agree on. So the text gets marks, which
// are taken out of the values again. Each mark has a NUL, which the file cannot have.
const (
	// dollarMark replaces "$". Where the parser reads `\$` as an escape, it makes "\a" of the mark's first letter.
	dollarMark = "a\x00d"
	// commentMark stands before a "#" that follows white space. If the parser finds a comment there, the value ends
	// with the mark's first half.
	commentMark = commentCut + " "
	commentCut  = "\x00c"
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

	unmark = strings.NewReplacer(dollarMark, "$", "\a"+dollarMark[1:], "$", commentMark, "")

	// notInName matches what a shell does not accept in the name of a variable, and lower case.
	notInName = regexp.MustCompile(`[^A-Z0-9_]`)
)

// VariableName returns the variable that witanctl env makes of a relative key, which must not be empty.
func VariableName(key string) string {
	name := notInName.ReplaceAllString(strings.ToUpper(key), "_")
	if '0' <= name[0] && name[0] <= '9' {
		return "_" + name
	}
	return name
}

// decodeEnv reads a .env file. The last value of a name counts.
func (l *loader) decodeEnv(text string) (map[string]value, error) {
	if err := checkQuotes(text); err != nil {
		return nil, err
	}
	marked := firstComment.ReplaceAllString(strings.ReplaceAll(text, "$", dollarMark), "${1}"+commentMark+"#")
	variables, err := dotenv.UnmarshalWithLookup(marked+"\n", func(name string) (string, bool) {
		l.warnf(`%.60q has no "=", and is left out`, name)
		return "", false
	})
	if err != nil {
		return nil, errors.New(strings.Replace(quotedInput.ReplaceAllString(err.Error(), "$1"), `"\x00"`, `"$"`, 1))
	}
	entries, passed := map[string]value{}, map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		text, commented := strings.CutSuffix(variables[name], commentCut)
		if commented {
			text = strings.TrimRight(text, " \t")
		}
		entries[name] = value{kind: scalar, text: unmark.Replace(text)}
		switch {
		case name == "":
			return nil, errors.New(`a line has no name before its "="`)
		case name[0] == '_' && l.Layout == V2:
			l.warnf("env will not pass %q, because v2 hides names that begin with _", name)
			continue
		case passed[VariableName(name)] != "":
			l.warnf("env will refuse these keys, because both %q and %q become %s; remove one", passed[VariableName(name)], name, VariableName(name))
		case VariableName(name) != name:
			l.warnf("env will pass %q as %s", name, VariableName(name))
		}
		passed[VariableName(name)] = name
		if strings.HasPrefix(text, "`") {
			l.warnf("the value of %q keeps its backticks, which Node would take for quotes", name)
		}
	}
	for _, match := range innerHash.FindAllStringSubmatch(text, -1) {
		if strings.Contains(variables[match[1]], "#") {
			l.warnf(`the value of %q keeps its "#", where Laravel and Node would end it; put the value in quotes`, match[1])
		}
	}
	return entries, nil
}

// checkQuotes fails unless each quoted value ends with its quote. The parser would take the rest for the next name.
func checkQuotes(text string) error {
	for _, at := range quotedValue.FindAllStringSubmatchIndex(text, -1) {
		if open, goesOn := at[4] < 0, at[6] >= 0; open || goesOn {
			line := 1 + strings.Count(text[:at[0]], "\n")
			return errorAt(line, `the value of %q does not end with its closing quote; a quote inside it is written \" or \'`, text[at[2]:at[3]])
		}
	}
	return nil
}

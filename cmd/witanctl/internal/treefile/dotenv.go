package treefile

import (
	"errors"
	"fmt"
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
	guessed := l.encoding == nil && !utf8.ValidString(text)
	text = normalizeEnv(text)
	if err := checkQuotes(text); err != nil {
		return nil, err
	}
	variables, err := parseEnv(text, func(word string) {
		l.warnOfLine(text, word+"\n", `has no "=", and is left out`)
	})
	if err != nil {
		return nil, err
	}
	if _, found := variables[""]; found {
		return nil, errors.New(`a line has no name before its "="`)
	}
	if err := l.resolveReferences(text, variables); err != nil {
		return nil, err
	}
	entries := map[string]value{}
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		content := strings.ReplaceAll(variables[name], escapedDollar, "$")
		entries[name] = value{Kind: scalar, Text: content}
		if strings.Trim(content, "=") == "" && VariableName(name) != name {
			l.warnOfLine(text, name+"=", "has no value, and env will pass it under another name") // or it is the end of some base64
		} else {
			l.warnOfName(name, variables)
		}
		if strings.HasPrefix(content, "`") {
			l.warnf("the value of %q keeps its backticks, which Node would take for quotes", name)
		}
		if !utf8.ValidString(content) {
			l.note(name, "values that are not UTF-8 are stored byte for byte; "+encodingAdvice)
		} else if guessed && !isASCII(name+content) {
			l.noteGuess(name, "UTF-8 anyway")
		}
	}
	for _, match := range innerHash.FindAllStringSubmatch(text, -1) {
		if strings.Contains(variables[match[1]], "#") {
			l.warnf(`the value of %q keeps its "#", where Laravel and Node would end it; put the value in quotes`, match[1])
		}
	}
	return entries, nil
}

// parseEnv returns the unexpanded values, which may contain escapedDollar. It calls bare for each line without a "=".
func parseEnv(text string, bare func(word string)) (map[string]string, error) {
	marked := firstComment.ReplaceAllString(strings.ReplaceAll(text, "$", dollarMark), "${1}"+commentMark+"#")
	variables, err := dotenv.UnmarshalWithLookup(marked+"\n", func(word string) (string, bool) {
		bare(word)
		return "", false
	})
	if err != nil {
		message := strings.Replace(quotedInput.ReplaceAllString(err.Error(), "$1"), `"\x00"`, `"$"`, 1)
		if strings.ContainsRune(message, utf8.RuneError) {
			message += "; " + encodingAdvice
		}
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

// warnOfLine warns of the first line that begins with word. It quotes nothing, because the line may
// be a part of a secret that lacks its quotes.
func (l *loader) warnOfLine(text, word, problem string) {
	place := "a line"
	if len(l.warnings) < maxWarnings { // each search reads the whole file
		if at := strings.Index("\n"+text+"\n", "\n"+word); at >= 0 {
			place = fmt.Sprint("line ", lineAt(text, at))
		}
	}
	l.warnf("%s %s; put a value of several lines in quotes", place, problem)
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

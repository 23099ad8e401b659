package treefile

import (
	"regexp"
	"strconv"
	"strings"
)

// exportLine is a statement that witanctl env prints. Only a terminal gets the form $'…'.
const exportLine = `(export [A-Z0-9_]+=)('[^']*'(?:\\''[^']*')*|\$'(?:[^'\\\n]|\\[0-3][0-7]{2})*')`

var (
	envOutputStart = regexp.MustCompile(`^export [A-Z0-9_]+=\$?'`)
	envOutput      = regexp.MustCompile(`^(?:` + exportLine + `(?:\n|$))+$`)
	// exportOrOther also matches other statements, so that a line inside their values is not mistaken for an export.
	exportOrOther = regexp.MustCompile(`(?m)^` + exportLine + `(?:[ \t]+(?:#.*)?)?$|` + envStatement.String())

	escapeForCompose = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "$", `\$`, "\r", `\r`)
)

// normalizeEnv returns a .env file with Unix line ends and in Compose's quoting.
//
// witanctl env quotes for a shell, where a backslash before a single quote is no escape. The shell's rule applies
// only to the unedited output of env, and to a file whose quotes are invalid for Compose, so that a file that was
// written for Compose keeps its meaning.
func normalizeEnv(text string) string {
	if !envOutput.MatchString(text) { // there, a carriage return is part of a value
		text = lineEnds.Replace(text)
		if !envOutput.MatchString(text) && checkQuotes(text) == nil {
			return text
		}
	}
	return exportOrOther.ReplaceAllStringFunc(text, func(statement string) string {
		match := exportOrOther.FindStringSubmatch(statement)
		if match[1] == "" {
			return statement
		}
		return match[1] + `"` + escapeForCompose.Replace(unquoteShell(match[2])) + `"`
	})
}

// unquoteShell returns the value of the word in an exportLine.
func unquoteShell(word string) string {
	if word[0] == '$' {
		// exportLine allows only octal escapes, which Go has too.
		text, _ := strconv.Unquote(`"` + strings.ReplaceAll(word[2:len(word)-1], `"`, `\"`) + `"`)
		return text
	}
	return strings.ReplaceAll(word[1:len(word)-1], `'\''`, "'")
}

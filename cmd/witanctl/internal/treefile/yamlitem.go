package treefile

import (
	"slices"
	"strconv"
	"strings"
)

// This file writes the nodes of a dump in YAML. The library's encoder is slow, and its block style does not keep all
// white space. So each text gets the most readable style that certainly reads back the same, in any YAML parser.

// appendYAMLItem appends a node as an item of a list at the left margin.
func appendYAMLItem(b []byte, n DumpNode) []byte {
	b = appendYAMLScalar(append(b, "- key: "...), n.Key)
	b = appendYAMLField(b, "keyEncoding", n.KeyEncoding)
	if n.Dir {
		b = append(b, "  dir: true\n"...)
	}
	b = appendYAMLField(b, "value", n.Value)
	b = appendYAMLField(b, "encoding", n.Encoding)
	b = appendYAMLField(b, "lease", n.Lease)
	if n.TTL != 0 {
		b = strconv.AppendInt(append(b, "  ttl: "...), n.TTL, 10)
		b = append(b, '\n')
	}
	return b
}

// appendYAMLField appends a field of an item, unless it is empty.
func appendYAMLField(b []byte, name, text string) []byte {
	if text == "" {
		return b
	}
	b = append(b, "  "...)
	b = append(b, name...)
	b = append(b, ": "...)
	return appendYAMLScalar(b, text)
}

// appendYAMLScalar appends a text in UTF-8, and ends the line.
func appendYAMLScalar(b []byte, text string) []byte {
	printable := !strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) })
	switch {
	case printable && fitsPlain(text) && !mayHaveType(text):
		b = append(b, text...)
	case printable && !fitsPlain(text): // JSON stays readable in single quotes
		b = append(b, '\'')
		b = append(b, strings.ReplaceAll(text, "'", "''")...)
		b = append(b, '\'')
	case fitsLiteral(text):
		b = appendLiteral(b, text)
	default:
		b = strconv.AppendQuote(b, text) // for UTF-8, Go's escapes mean the same in YAML
	}
	return append(b, '\n')
}

// fitsPlain reports whether a printable text is a scalar without quotes.
func fitsPlain(text string) bool {
	if text == "" || strings.ContainsAny(text[:1], " ,[]{}#&*!|>'\"%@`") || strings.ContainsAny(text[len(text)-1:], " :") {
		return false
	}
	isIndicator := strings.ContainsAny(text[:1], "-?") && (len(text) == 1 || text[1] == ' ')
	return !isIndicator && !strings.Contains(text, ": ") && !strings.Contains(text, " #")
}

// typedWords are the booleans, nulls and other words of YAML 1.1 and 1.2 that are not strings.
var typedWords = []string{"y", "n", "yes", "no", "on", "off", "true", "false", "null", "~", "<<", "=", ".inf", "+.inf", "-.inf", ".nan"}

// mayHaveType reports whether a parser may take a text without quotes for something other than a string.
func mayHaveType(text string) bool {
	if slices.ContainsFunc(typedWords, func(word string) bool { return len(word) == len(text) && strings.EqualFold(word, text) }) {
		return true
	}
	const inNumbersAndTimes = "0123456789+-.:_, abcdefABCDEFoOxXtTzZ"
	startsAsNumber := strings.ContainsAny(text[:1], "0123456789+-.")
	return startsAsNumber && strings.Count(text, ".") <= 1 && strings.Trim(text, inNumbersAndTimes) == ""
}

// fitsLiteral reports whether a text has several lines that a literal block keeps. White space at its start would
// pass for indentation, and editors remove it from the end of a line.
func fitsLiteral(text string) bool {
	body := strings.TrimSuffix(text, "\n")
	needsEscape := func(r rune) bool { return r != '\n' && r != '\t' && !strconv.IsPrint(r) }
	if !strings.Contains(text, "\n") || body == "" || strings.Trim(body, " \t\n") != body {
		return false
	}
	return !strings.Contains(body, " \n") && !strings.Contains(body, "\t\n") && !strings.ContainsFunc(body, needsEscape)
}

// appendLiteral appends a literal block, without its last line break.
func appendLiteral(b []byte, text string) []byte {
	b = append(b, '|')
	body, endsLine := strings.CutSuffix(text, "\n")
	if !endsLine {
		b = append(b, '-')
	}
	for line := range strings.SplitSeq(body, "\n") {
		b = append(b, '\n')
		if line != "" {
			b = append(b, "    "...)
			b = append(b, line...)
		}
	}
	return b
}

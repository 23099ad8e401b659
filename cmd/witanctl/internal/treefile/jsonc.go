package treefile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"unicode/utf8"

	"github.com/tailscale/hujson"
)

var (
	// jsoncName matches the names, in lower case, of files whose own programs accept comments and trailing commas.
	jsoncName = regexp.MustCompile(`^(.*\.)?appsettings([._-].*)?\.json$|\.jsonc$`)
	// jsoncText matches strings and comments.
	jsoncText = regexp.MustCompile(`(?s)"(?:\\.|[^"\\])*"|//[^\n]*|/\*.*?\*/`)
	// jsoncUnclosed is jsoncText with a group for the start of a string or a comment that never ends.
	jsoncUnclosed = regexp.MustCompile(jsoncText.String() + `|("|/\*)`)
)

// standardizeJSON replaces comments and trailing commas with spaces, so that line numbers stay the same.
func standardizeJSON(in io.Reader) (io.Reader, error) {
	data, err := io.ReadAll(in)
	if err != nil || json.Valid(data) {
		return bytes.NewReader(data), err
	}
	data = []byte(lineEnds.Replace(string(data)))
	structure := jsoncText.ReplaceAll(data, nil)
	if len(bytes.TrimSpace(structure)) == 0 {
		return nil, errEmpty
	}
	if bracketDepth(structure) > maxNesting { // the library has no limit, and would overflow the stack
		return nil, fmt.Errorf("there are more than %d levels", maxNesting)
	}
	// Unlike .NET, the library rejects a comment that is not UTF-8, or that ends the file without a line break.
	data = jsoncText.ReplaceAllFunc(data, func(match []byte) []byte {
		if match[0] == '"' || utf8.Valid(match) {
			return match
		}
		return bytes.ToValidUTF8(match, []byte("?"))
	})
	standard, err := hujson.Standardize(append(data, '\n'))
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, explainEarlyEnd(data)
	}
	if err != nil {
		// Only the position is kept, because the message may quote a value.
		var line, column int
		_, _ = fmt.Sscanf(err.Error(), "hujson: line %d, column %d", &line, &column)
		return nil, errorAt(line, "not JSON: check the quotes, backslashes, commas and brackets near column %d", column)
	}
	return bytes.NewReader(standard), nil
}

// explainEarlyEnd names the line on which an unclosed string or comment begins, or else the last line with text.
// The library reports a position after the end of the file.
func explainEarlyEnd(data []byte) error {
	text := string(bytes.TrimRight(data, " \t\n"))
	for _, at := range jsoncUnclosed.FindAllStringSubmatchIndex(text, -1) {
		if at[2] >= 0 {
			return errorAt(lineAt(text, at[2]), "not JSON: a string or a comment is not closed")
		}
	}
	return atLine(lineAt(text, len(text)), errCutShort)
}

func bracketDepth(structure []byte) (deepest int) {
	depth := 0
	for _, c := range structure {
		switch c {
		case '[', '{':
			depth++
		case ']', '}':
			depth--
		}
		deepest = max(deepest, depth)
	}
	return deepest
}

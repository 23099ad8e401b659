package treefile

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

const encodingAdvice = "save the file as UTF-8, or name its encoding, for example with load --encoding windows-1252 " +
	"if the text is Western European, or --encoding gbk if it is Simplified Chinese"

// SetEncoding selects the file's character encoding by name.
func (o *Options) SetEncoding(name string) error {
	// IANA comes first, because the WHATWG treats ISO 8859-1 as another name of Windows-1252.
	found, err := ianaindex.IANA.Encoding(name)
	if err != nil || found == nil {
		found, err = htmlindex.Get(name)
	}
	if err != nil || found == encoding.Replacement {
		return errors.New("unknown encoding; use a name such as utf-8, gbk, big5, shift_jis, euc-kr, windows-1252 or iso-8859-1")
	}
	// The standard reads UTF-16 without a byte order mark as big-endian, which would garble a file from Windows.
	if found == unicode.UTF16(unicode.BigEndian, unicode.UseBOM) {
		found = unicode.UTF16(unicode.BigEndian, unicode.ExpectBOM)
	}
	o.encoding = found
	return nil
}

// toUTF8 converts the input from the selected encoding. A byte order mark overrides the selection.
// Input that is meant to be UTF-8 is left to the parsers to validate, since some can ignore a bad byte in a comment.
func (l *loader) toUTF8(in io.Reader) (io.Reader, error) {
	if l.encoding == nil || l.encoding == unicode.UTF8 {
		return cli.TextReader(in), nil
	}
	data, err := io.ReadAll(in)
	if err != nil {
		return nil, err
	}
	text, _, err := transform.Bytes(unicode.BOMOverride(l.encoding.NewDecoder()), data)
	if errors.Is(err, unicode.ErrMissingBOM) {
		return nil, errors.New("the file has no byte order mark; use --encoding utf-16le, which is usual on Windows, or --encoding utf-16be")
	}
	if err != nil {
		return nil, err
	}
	// A decoder does not fail on invalid input, but writes U+FFFD.
	if at := bytes.IndexRune(text, utf8.RuneError); at >= 0 {
		return nil, errorAt(lineAt(string(text), at), "not text in %v; check --encoding", l.encoding)
	}
	return bytes.NewReader(text), nil
}

// errNotUTF8 is the error for a setting in a .properties or .env file. It quotes nothing, since that may be a secret.
func errNotUTF8(line int) error {
	return errorAt(line, "a name or a value is not UTF-8; %s", encodingAdvice)
}

// lineAt returns the number of the line that contains a byte offset.
func lineAt(text string, offset int) int { return 1 + strings.Count(text[:offset], "\n") }

package treefile

import (
	"bytes"
	"cmp"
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

// encodingAliases are names from Windows and Python that neither IANA nor the WHATWG lists.
var encodingAliases = map[string]string{"cp932": "shift_jis", "cp949": "euc-kr", "cp950": "big5", "latin-1": "latin1"}

// SetEncoding selects the file's character encoding by name.
func (o *Options) SetEncoding(name string) error {
	name = cmp.Or(encodingAliases[strings.ToLower(name)], name)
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
	if utf8.Valid(data) && !isASCII(string(data)) && !bytes.HasSuffix(data, text) {
		l.warnf("the file is read as %v, but looks like UTF-8; check --encoding", l.encoding)
	}
	return bytes.NewReader(text), nil
}

// noteGuess warns that the name or the value of a setting depends on a guessed encoding.
func (l *loader) noteGuess(name, guess string) {
	l.note(name, "the file is not valid UTF-8, and its settings are read as "+guess+", which may garble them; "+encodingAdvice)
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}

// lineAt returns the number of the line that contains a byte offset.
func lineAt(text string, offset int) int { return 1 + strings.Count(text[:offset], "\n") }

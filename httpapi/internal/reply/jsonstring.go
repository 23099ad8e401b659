package reply

import (
	"math/bits"
	"unicode/utf8"
)

// This file encodes JSON strings as the encoding/json that etcd was built with: \u0008 and \u000c are
// not shortened to \b and \f, as they are since Go 1.22.

const hexDigits = "0123456789abcdef"

// jsonSafe marks the ASCII characters that need no escaping in a JSON string. <, > and & are
// escaped, because a response may be embedded in HTML.
var jsonSafe = func() (t [utf8.RuneSelf]bool) {
	for c := ' '; c < utf8.RuneSelf; c++ {
		t[c] = c != '"' && c != '\\' && c != '<' && c != '>' && c != '&'
	}
	return t
}()

// AppendString appends s as a JSON string. Bytes that are not UTF-8 come out
// as U+FFFD (docs/internals/v2-contract.md §1.5).
func AppendString(b []byte, s string) []byte {
	b = append(b, '"')
	b = AppendEscaped(b, s)
	return append(b, '"')
}

// AppendEscaped appends s with JSON escapes and without quotes.
func AppendEscaped(b []byte, s string) []byte {
	done := 0 // s[:done] is appended
	for i := 0; i < len(s); {
		c := s[i]
		if c < utf8.RuneSelf {
			if jsonSafe[c] {
				i += max(safeWords(s[i:]), 1)
				continue
			}
			b = append(b, s[done:i]...)
			b = appendEscape(b, c)
			i++
			done = i
			continue
		}
		r, size := utf8.DecodeRuneInString(s[i:])
		switch {
		case r == utf8.RuneError && size == 1:
			b = append(b, s[done:i]...)
			b = append(b, `\ufffd`...)
			done = i + 1
		case r == '\u2028' || r == '\u2029': // line terminators in JavaScript
			b = append(b, s[done:i]...)
			b = append(b, `\u202`...)
			b = append(b, hexDigits[r&0xf])
			done = i + size
		}
		i += size
	}
	return append(b, s[done:]...)
}

// safeWords returns the length of a prefix of s that is safe ASCII. It tests eight bytes at a time,
// and stops at the first other byte or before the last seven.
func safeWords(s string) int {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	n := 0
	for ; len(s) >= 8; s, n = s[8:], n+8 {
		w := uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 |
			uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56
		// A subtraction sets the top bit of an ASCII byte that is too small. The borrow can falsely mark
		// only later bytes. " and & differ in one bit, and so do < and >.
		control := w - ones*' '
		quoteOrAmpersand := ((w | ones*('"'^'&')) ^ ones*'&') - ones
		angle := ((w | ones*('<'^'>')) ^ ones*'>') - ones
		backslash := (w ^ ones*'\\') - ones
		if marks := (w | control | quoteOrAmpersand | angle | backslash) & tops; marks != 0 {
			return n + bits.TrailingZeros64(marks)/8
		}
	}
	return n
}

func appendEscape(b []byte, c byte) []byte {
	switch c {
	case '"', '\\':
		return append(b, '\\', c)
	case '\n':
		return append(b, `\n`...)
	case '\r':
		return append(b, `\r`...)
	case '\t':
		return append(b, `\t`...)
	default:
		return append(b, '\\', 'u', '0', '0', hexDigits[c>>4], hexDigits[c&0xf])
	}
}

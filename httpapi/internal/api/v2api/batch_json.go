package v2api

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"

	"github.com/witan-kv/witan/httpapi/internal/reply"
	"github.com/witan-kv/witan/internal/apierror"
)

// checkLossless rejects an operation of which encoding/json has silently dropped a part: it keeps
// only the last of two fields with one name, in any case, and replaces half a surrogate pair. op is
// valid JSON that was decoded into a batchOp, so it holds no nested object.
func checkLossless(op []byte) *reply.V2Error {
	var names []string
	for {
		start := bytes.IndexByte(op, '"')
		if start < 0 {
			return nil
		}
		length, whole := scanString(op[start:])
		if !whole {
			return reply.V2Errorf(apierror.V2InvalidField, `a \u escape is half of a surrogate pair; send binary values with "encoding":"base64"`)
		}
		literal := op[start : start+length]
		if op = bytes.TrimSpace(op[start+length:]); !bytes.HasPrefix(op, []byte(":")) {
			continue
		}
		name := string(literal[1 : length-1])
		if strings.Contains(name, `\`) {
			_ = json.Unmarshal(literal, &name) // it is valid
		}
		if slices.ContainsFunc(names, func(earlier string) bool { return strings.EqualFold(earlier, name) }) {
			return reply.V2Errorf(apierror.V2InvalidField, "%q is given twice", name)
		}
		names = append(names, name)
	}
}

// scanString returns the length of the valid JSON string at the start of b, with its quotes. whole
// is false if it has an unpaired surrogate.
func scanString(b []byte) (length int, whole bool) {
	const escapeLength = len(`\u0000`)
	escaped := func(at int) rune { // 0 unless there is a \u escape
		if b[at] != '\\' || b[at+1] != 'u' {
			return 0
		}
		code, _ := strconv.ParseUint(string(b[at+2:at+escapeLength]), 16, 16)
		return rune(code)
	}
	for i := 1; ; {
		i += bytes.IndexAny(b[i:], `"\`)
		switch r := escaped(i); {
		case b[i] == '"':
			return i + 1, true
		case !utf16.IsSurrogate(r):
			i += 2
		case utf16.DecodeRune(r, escaped(i+escapeLength)) == unicode.ReplacementChar:
			return 0, false
		default:
			i += 2 * escapeLength
		}
	}
}

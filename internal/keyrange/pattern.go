package keyrange

import (
	"bytes"
	"fmt"
	"strings"
)

// PatternRequest returns the fields of a request for the keys of a role's pattern: a key, or a prefix and "*".
func PatternRequest(pattern string) (key, rangeEnd []byte) {
	if prefix, wildcard := strings.CutSuffix(pattern, "*"); wildcard {
		return PrefixRequest([]byte(prefix))
	}
	return []byte(pattern), nil
}

// Pattern is the inverse of PatternRequest. It describes the keys in words if no pattern matches exactly those keys.
func Pattern(key, rangeEnd []byte) string {
	for _, pattern := range []string{"*", string(key), string(key) + "*"} {
		if k, end := PatternRequest(pattern); bytes.Equal(k, key) && bytes.Equal(end, rangeEnd) {
			return pattern
		}
	}
	switch {
	case len(rangeEnd) == 0:
		return fmt.Sprintf("only the key %q", key)
	case IsOpen(rangeEnd):
		return fmt.Sprintf("the keys from %q on", key)
	}
	return fmt.Sprintf("the keys from %q to before %q", key, rangeEnd)
}

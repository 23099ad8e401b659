package service

import "strings"

// maxLabelBytes is the longest label in DNS.
const maxLabelBytes = 63

// IsDomain reports whether s is labels with dots between them. The caller bounds its length.
func IsDomain(s string) bool {
	for label := range strings.SplitSeq(s, ".") {
		if !IsLabel(label) {
			return false
		}
	}
	return true
}

// IsLabel reports whether s is a label of DNS that resolvers pass on and that needs no escapes.
func IsLabel(s string) bool {
	return len(s) <= maxLabelBytes && isName(s) && !strings.Contains(s, ".")
}

// isName reports whether s is one or more ASCII letters, digits, '-', '_' and '.'.
func isName(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && r != '-' && r != '_' && r != '.'
	})
}

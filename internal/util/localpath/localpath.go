// Package localpath rejects a URL where a program expects the name of a local file or directory.
//
// To the operating system, s3://bucket/name is a relative path below a directory "s3:". A command that
// accepted it would report success, although its backup had never left the machine.
package localpath

import (
	"fmt"
	"regexp"
)

// scheme matches the beginning of a URL with an authority (RFC 3986 §3).
var scheme = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+.-]*://`)

// Check returns an error if path begins with SCHEME://. The caller adds the name of the flag, and
// any alternative that does accept a URL.
func Check(path string) error {
	if prefix := scheme.FindString(path); prefix != "" {
		// The rest of a URL may contain a password.
		return fmt.Errorf("%s... is a URL; give a local path instead", prefix)
	}
	return nil
}

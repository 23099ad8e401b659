// Package v2key has the rule for v2 keys that the server and its clients share.
package v2key

import (
	"fmt"
	"strings"
)

// CheckWrite rejects a key to write or delete if it has "." or ".." as a segment. v2 resolves those as a file system
// does, so a program that deletes /users/NAME would delete /users, or everything, for a name that it has not checked.
func CheckWrite(key string) error {
	for rest := key; rest != ""; {
		var segment string
		segment, rest, _ = strings.Cut(rest, "/")
		if segment == "." || segment == ".." {
			return fmt.Errorf("%.200q has the segment %q, so it would change another key; name that key directly", key, segment)
		}
	}
	return nil
}

package durable

import (
	"strings"
	"syscall"
)

// NamesErrno reports whether the text of an error gives one of errnos as a cause. It is for
// libraries that format a cause instead of wrapping it.
//
// The same words in a file name do not count: a cause begins a line or follows ": ", and no "/"
// follows it.
func NamesErrno(text string, errnos ...syscall.Errno) bool {
	for _, errno := range errnos {
		parts := strings.Split(text, errno.Error())
		for i := 1; i < len(parts); i++ {
			before, after := parts[i-1], parts[i]
			begins := i == 1 && before == "" || strings.HasSuffix(before, ": ") || strings.HasSuffix(before, "\n")
			if begins && !strings.HasPrefix(after, "/") {
				return true
			}
		}
	}
	return false
}

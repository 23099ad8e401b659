package v2auth

import "fmt"

// Kind classifies an Error.
type Kind uint8

// The kinds of Error.
const (
	Invalid   Kind = iota + 1 // the command is malformed or changes nothing
	Forbidden                 // nobody may do this
	NotFound                  // there is no such user or role
	Conflict                  // the command does not fit the present state
)

// Error says why a command or a look-up was rejected. Its text is etcd's where
// etcd has one, because clients match on it.
type Error struct {
	Kind Kind
	Text string
}

func (e *Error) Error() string { return "auth: " + e.Text }

func reject(kind Kind, format string, args ...any) error {
	return &Error{Kind: kind, Text: fmt.Sprintf(format, args...)}
}

//go:build unix

package cli

import "os"

// endOfInput is what a user types to end standard input.
const endOfInput = "Ctrl-D"

// enableEscapes has nothing to do: a terminal always interprets them.
func enableEscapes(*os.File) bool { return true }

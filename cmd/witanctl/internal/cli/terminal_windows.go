package cli

import (
	"os"

	"golang.org/x/sys/windows"
)

// endOfInput is what a user types to end standard input.
const endOfInput = "Ctrl-Z and Enter"

// enableEscapes asks a console to interpret ANSI escape sequences, which it would print as text. An old console refuses.
func enableEscapes(f *os.File) bool {
	const escapes = windows.ENABLE_PROCESSED_OUTPUT | windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING
	var mode uint32
	console := windows.Handle(f.Fd())
	return windows.GetConsoleMode(console, &mode) == nil && (mode&escapes == escapes || windows.SetConsoleMode(console, mode|escapes) == nil)
}

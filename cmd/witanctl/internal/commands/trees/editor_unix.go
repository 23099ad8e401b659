//go:build unix

package trees

import "os/exec"

const defaultEditor = "vi"

// editorCommand leaves editor to the shell, because it may have arguments.
func editorCommand(editor, file string) *exec.Cmd {
	return exec.Command("sh", "-c", editor+` "$1"`, "sh", file) //nolint:gosec // the user's own editor
}

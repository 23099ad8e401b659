package trees

import (
	"os"
	"os/exec"
	"syscall"
)

const defaultEditor = "notepad"

// editorCommand leaves editor to cmd.exe, because it may have arguments. cmd.exe has its own rules for quotes, so it
// gets a finished line; with /s it removes only the outer pair. The name is in a variable, so that a % in it stays.
func editorCommand(editor, file string) *exec.Cmd {
	cmd := exec.Command("cmd.exe")
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd.exe /d /s /c "` + editor + ` "%WITAN_FILE%""`}
	cmd.Env = append(os.Environ(), "WITAN_FILE="+file)
	return cmd
}

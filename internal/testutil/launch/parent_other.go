//go:build !linux

package launch

import "os/exec"

// dieWithParent does nothing: only Linux can kill a child when its parent dies.
func dieWithParent(*exec.Cmd) {}

//go:build !unix

package launch

import "os/exec"

// killGroup does nothing: only Unix has process groups.
func killGroup(*exec.Cmd) {}

// keepHangupsForChildren does nothing: only Unix has nohup.
func keepHangupsForChildren() {}

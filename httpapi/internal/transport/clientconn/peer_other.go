//go:build !linux

package clientconn

import "time"

// Nothing is known about the peer on this system; see peer_linux.go.

func peerState(int) (closed bool, waited time.Duration)  { return false, 0 }
func peerSilence(int) (silent time.Duration, known bool) { return 0, false }
func hastenKeepAlive(int) (restore func(fd int))         { return nil }

//go:build !linux

package clientconn

import "time"

// peerState knows nothing on this system; see peer_linux.go.
func peerState(int) (closed bool, waited time.Duration) { return false, 0 }

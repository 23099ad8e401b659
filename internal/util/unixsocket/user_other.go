//go:build !linux

package unixsocket

import "net"

// userOf knows nothing on this system; see user_linux.go.
func userOf(*net.UnixConn) string { return "" }

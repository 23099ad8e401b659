package formats

// This file names the causes of a failed connection between members for which doctor has specific advice.
// They are values of the label "reason" of witan_peer_connect_error. Other releases compare them, so they must not change.

// The causes.
const (
	Stalled     = "the connection opens, but the handshake gets no answer"
	OutOfDate   = "a certificate is expired or not yet valid"
	Proxied     = "an HTTP proxy alters the handshake"
	NotPeerPort = "this is not a peer port, but probably a client port"
)

// Package tlsconn makes the TLS connections of a member or a gateway.
//
// [Credentials] hold the certificates of one side, clients or peers, and follow
// changes of their files. They wrap listeners and outgoing connections.
//
// The listener of crypto/tls is not used, for three reasons. A port may serve
// http and https together. The number of unfinished handshakes must be bounded.
// And waiting watches (httpapi/internal/transport/longpoll) need to write without blocking, which a
// tls.Conn cannot do: a write that times out breaks it. See [Conn].
//
// docs/without-key.md describes the settings for operators.
package tlsconn

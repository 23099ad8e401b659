// Package clientconn has the connections on which net/http serves the clients of a member.
//
// They come from package longpoll, through a [Listener], and avoid what net/http spends on every
// request: a background read, deadline changes, and system calls that notify the scheduler. In
// return a handler that waits must ask to learn of a disconnect, with [CancelOnDisconnect] or
// [OnDisconnect].
//
// For members and gateways, and in both versions of HTTP, it also tells which clients have left during a
// pause of the process ([Pauses]), which waiters are dead ([Probe]), and which streams are not read ([Turns]).
package clientconn

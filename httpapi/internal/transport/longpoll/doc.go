// Package longpoll serves waiting watches outside net/http, where they need much less memory.
//
// A request that waits inside net/http holds a handler's stack, two buffers of 4 KiB, its contexts
// and a goroutine for the background read. Tens of thousands of watches may wait for hours, so
// their connections are parked in a [Pool]:
//
//	listener ──Intercept──▶ idle ───plain watch───▶ parked
//	                        │  ▲                    │    ▲
//	          other request │  └───response done────┘    │
//	                        ▼                            │
//	                     Listener ──▶ net/http ──Park────┘
//
// # Reading
//
// A parked watch keeps its watcher, its connection and one goroutine. That goroutine waits, without
// a buffer, for a disconnect or the next request. As in net/http, a half-close counts as a
// disconnect.
//
// The pool is not a second HTTP server. A request that looks like a plain watch is parsed by
// http.ReadRequest. If [Config.Takes] agrees, the server's own handler parks or rejects it, and the
// connection stays in the pool. Otherwise the connection is handed off to net/http with the bytes
// already read, before any handler has run. It returns when a handler calls [Pool.Park].
//
// A request whose status is not known in advance, such as one for settings, is parked with [Pool.Suspend].
//
// # Writing
//
// A publisher only puts the connection into a queue, through [watch.Waker]. A few sender goroutines
// drain the queue with non-blocking writes. A connection whose socket is full gets a goroutine of
// its own, so a slow client delays no other.
// Watchers that lag behind the history take turns in a second queue, the backlog, so they delay no
// live event.
package longpoll

// Package httpapi serves etcd's v2 API over HTTP.
//
// A handler parses its request once into a typed command, read or watch, calls the [Backend], and
// encodes the result. The wire format is etcd's; comments give the reason wherever it differs.
//
// A request to /v2/keys passes these files:
//
//	server.go, routes.go           listeners, middleware and the table of routes
//	access.go, caller.go           authentication and access to routes
//	keys.go, form.go, params*.go   parsing and dispatch
//	write.go, read*.go, watch*.go  the three kinds of request
//	backend*.go                    the Backend, wrapped for permissions, tracing and key limits
//	encode.go, listing*.go         JSON of events, and of large reads
//	response.go, errors.go         headers and status codes
//
// The other routes have files of their own names. Plain watches wait in package longpoll, and
// package httpserver has the code that is shared with gateways.
package httpapi

// Package httpapi serves the client port of a member.
//
// A [Server] has the listeners, and connects the parts below internal/ to a [Backend]:
//
//	route       the table of routes: methods, access, labels, waiting
//	v2api       the routes that read and write keys
//	v3api       the services of the v3 API, for every encoding
//	grpcserver  gRPC: its connections, limits and memory
//	v3json      those services as JSON; v3rest has /v3/keys
//	admin       members, users, statistics, backups, probes, documentation
//	access      who is calling; the audit log's entries
//	rest        what the routes of all APIs share: parameters, raw values, searches, pages, maxStale
//	reply       errors in the shape of each API
//	clientconn  the connections that net/http serves
//
// routes.go composes the chain of each route from its row, v3.go connects the v3 API, and errors.go gives
// the errors of a Backend their kinds. Plain watches wait in package longpoll, and package httpserver has
// the code that is shared with gateways.
package httpapi

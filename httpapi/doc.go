// Package httpapi serves the client port of a member.
//
// A [Server] has the listeners, and connects the parts below internal/ to a [Backend]:
//
//	route       the table of routes: methods, access, labels, waiting
//	v2api       the routes that read and write keys
//	admin       members, users, statistics, backups, probes, documentation
//	access      who is calling; the audit log's entries
//	failure     what clients are told of a member's errors
//	reply       refusals in the shape of each API
//	clientconn  the connections that net/http serves
//
// routes.go composes the chain of each route from its row. Plain watches wait in package longpoll,
// and package httpserver has the code that is shared with gateways.
package httpapi

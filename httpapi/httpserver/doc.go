// Package httpserver is what the member and the gateway have in common as HTTP
// servers, so that a client cannot tell which of the two it talks to: limits and
// time-outs, CORS, the receipt of bodies, the parser of parameters, and the
// answers that are given before a request is understood.
//
// Its parts: server.go has the limits, framing.go refuses requests that do not say
// clearly where they end, body.go receives bodies, form.go reads parameters, cors.go
// and methods.go are middleware, errors.go writes errors, checks.go and probe.go serve
// monitors, drain.go moves clients away before a stop, requestid.go names requests.
package httpserver

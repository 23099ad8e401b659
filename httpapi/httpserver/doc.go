// Package httpserver is the HTTP server code that members and gateways share, so that both behave
// alike towards clients.
//
// [New] builds the http.Server with its [Limits]. [Receiver], [Hosts], [CORS], [Allow] and
// [Drainer] act on a request before its handler. [NextParameter] parses parameters, and
// [ServeProbe] responds to health checks.
package httpserver

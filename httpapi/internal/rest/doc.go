// Package rest has the rules of HTTP that the routes of v2, v3, services, locks and queues share, so that they mean
// the same everywhere: query parameters, raw values, searches, links to the next page, and maxStale.
package rest

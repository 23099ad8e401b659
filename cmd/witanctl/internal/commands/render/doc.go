// Package render turns keys into configuration: files by the command template,
// and environment variables by env. docs/templates.md describes both.
//
// Both repeat one loop: read a snapshot, use it, and wait for a change after
// the index of that snapshot. A change that happens meanwhile ends the next
// wait at once, so none is lost.
package render

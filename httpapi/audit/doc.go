// Package audit writes the audit log: one line of JSON for each request.
//
// Requests never wait for the disk. Their lines go into a bounded buffer that one
// goroutine writes out. Lines that do not fit, or cannot be written, are counted,
// and the count is reported in the audit log and in the server's log.
package audit

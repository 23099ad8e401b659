// Package check verifies recorded histories against the guarantees of the v2 API.
//
// Every check is a pure function from a history to violations, and has a test with histories that
// it must accept and histories that it must reject.
package check

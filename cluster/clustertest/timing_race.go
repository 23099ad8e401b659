//go:build race

package clustertest

import "time"

// electionTimeout is the default. With the race detector Pebble takes a stack trace for every table
// that it reads, and on a busy machine the votes after a restart come too late for a shorter one.
const electionTimeout = time.Second

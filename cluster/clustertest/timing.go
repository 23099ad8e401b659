//go:build !race

package clustertest

import "time"

// electionTimeout is below the default, so that tests wait less for elections.
const electionTimeout = 400 * time.Millisecond

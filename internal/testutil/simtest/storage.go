package simtest

import (
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/testseam"
)

func init() { //nolint:gochecknoinits // parallel tests read the variables, so Run would be too late
	testseam.Simulated, testseam.KeepArenas, testseam.DiskSpace = inBubble, true, diskSpace
}

// inBubble reports whether the caller runs on the fake clock of testing/synctest, which has no monotonic reading.
func inBubble() bool { return !strings.Contains(time.Now().String(), " m=") }

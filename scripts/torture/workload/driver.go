// Package workload runs clients and watchers against a cluster and checks what they observed.
//
// A scenario creates one [Driver], starts the workloads it needs, injects faults, stops the
// workloads and calls [Driver.Check].
package workload

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/witan-kv/witan/scripts/torture/harness"
	"github.com/witan-kv/witan/scripts/torture/internal/apiclient"
)

// Mutations make clients misbehave on purpose, to show that the checks notice. The zero value means
// correct clients.
type Mutations struct {
	PlainAsQuorum bool                 // send plain reads, but record them as quorum reads
	Corruption    apiclient.Corruption // applied by the clients of a Mix and by every Watcher
	V3            V3Corruption
}

// Driver creates the clients of a run, and remembers the workloads that have checks of their own.
// Its methods belong to the goroutine of the scenario.
type Driver struct {
	*harness.Run
	// Mutations must be set before the first client is created.
	Mutations Mutations
	V3        V3Options
	// Padding is the mean number of bytes that are added to the values of the Mix and of v3's transactions.
	Padding int
	// Rest is added to the pauses of the clients that have no rate: lockers, appenders and random watchers. Half
	// of it is added before a client connects again, or handshakes could starve a member that is starting.
	Rest time.Duration

	tokens map[v3User]string // nil while v3 has no users
	base   position          // after which the logs of the run begin; the zero value is a new cluster
	suffix string            // of the names of keys, locks and queues; each round has its own, so that a leak by name shows

	// These are nil unless the workload was started.
	batches        *batchLoad
	locks          *Locks
	randomWatchers *randomWatchers
	uses           *Uses
	v3             *v3Load

	oneOffClients int // calls of OneOffClient
	quiesces      int // calls of AwaitWrites
}

// NewDriver returns the driver for a run. The cluster must be booted before a client is created.
func NewDriver(run *harness.Run) *Driver { return &Driver{Run: run} }

const minRedialPause = 20 * time.Millisecond

// redialPause keeps clients from spinning while no member answers.
func (d *Driver) redialPause() time.Duration { return minRedialPause + d.Rest/2 + d.handshakePause() }

// handshakePause is added before a client connects again with TLS. Without it, the handshakes of all clients use up two
// cores during an outage, and the members need several times as long to start.
func (d *Driver) handshakePause() time.Duration {
	if d.Cluster == nil || !d.Cluster.HTTPS() {
		return 0
	}
	return 150 * time.Millisecond
}

// A client's ID selects its random stream and is part of every value it writes, so each workload
// has its own range of IDs. The main workload of a scenario counts from 0.
const (
	firstProbeID       = 500
	beginMarkerID      = 1001
	endMarkerID        = 1002
	firstLeaderProbeID = 1003
	firstQuiesceID     = 2000
	firstOneOffID      = 3000
	FirstScenarioID    = 4000 // for clients that a scenario drives itself
	firstLockID        = 5000
	firstUnaffectedID  = 6000
	firstHolderID      = 6500
	firstUsesID        = 6800
	firstV3ID          = 7000
)

// GroupDir returns a top-level directory that witan stores in the given key group. A name of 20
// digits belongs to the group of that number (cluster/DETAILS.md, "Key groups").
func GroupDir(group int) string { return fmt.Sprintf("/%020d", group) }

// workers is a set of goroutines that are stopped together.
type workers struct {
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// Stop stops the goroutines and waits for them. It may be called more than once.
func (w *workers) Stop() {
	w.cancel()
	w.done.Wait()
}

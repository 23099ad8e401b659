// Package failover measures how long witan's own clients need after their member, which leads the cluster, is killed.
//
// A kill at a random moment would rarely meet a renewal, or a read of witanctl, and would miss their retry paths. So
// each client reaches the members through relays, which withhold the leader's response to one request of each kind.
// The leader is killed when all these requests are open. That is the worst moment for every client.
package failover

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// subjectsPerKill is small, because clients that fail over together compete with the election for the processors.
const subjectsPerKill = 3

// Config describes a run.
type Config struct {
	Member   string // the binary of the members
	Gateway  string // the binary of the gateways
	Witanctl string
	Dir      string // for data and logs
	Rounds   int    // for each client
}

// Run kills the leader of three members once per round, and writes a Markdown table to out. It fails if a client
// does not recover, if an acknowledged write is lost, or if a write is applied twice. A slow client is no failure.
func Run(ctx context.Context, c Config, out io.Writer) error {
	if c.Rounds < 1 {
		return errors.New("at least one round is needed")
	}
	cluster, err := procs.New(procs.Config{Kind: procs.Witan, Binary: c.Member, Members: 3, Groups: 1, Dir: c.Dir})
	if err != nil {
		return err
	}
	defer cluster.Close()
	subjects, stop, err := startSubjects(c)
	defer stop()
	if err != nil {
		return err
	}
	measured := results{delays: map[cell][]time.Duration{}}
	groups := slices.Collect(slices.Chunk(subjects, subjectsPerKill))
	for number := range c.Rounds * len(groups) {
		if err := runRound(ctx, cluster, groups[number%len(groups)], number, &measured); err != nil {
			return fmt.Errorf("round %d: %w", number+1, err)
		}
	}
	measured.print(out, subjects, c.Rounds)
	return nil
}

// operation is something that a client does while the leader is killed.
type operation string

const (
	watch        operation = "watch"
	read         operation = "read"
	quorumRead   operation = "linearizable read"
	lock         operation = "lock renewal"
	registration operation = "registration renewal" // in v3, the keep-alive of a lease
	write        operation = "write"                // it is not timed, because it ends with an unknown outcome
)

var columns = []operation{watch, read, quorumRead, lock, registration}

// cell is a place in the table.
type cell struct {
	subject string
	op      operation
}

// results has one sample per round in each slice.
type results struct {
	delays    map[cell][]time.Duration // beyond the survivors' recovery
	elections []time.Duration          // from the kill until a survivor has committed a write in both APIs
}

func (r *results) print(out io.Writer, subjects []subject, rounds int) {
	fmt.Fprintf(out, "Milliseconds beyond the survivors' recovery, as median (maximum) of %d kills for each client. ", rounds)
	fmt.Fprintf(out, "The survivors needed %s.\n\n| client |", summary(r.elections))
	for _, op := range columns {
		fmt.Fprintf(out, " %s |", op)
	}
	fmt.Fprint(out, "\n|---|")
	for range columns {
		fmt.Fprint(out, "---|")
	}
	for _, s := range subjects {
		fmt.Fprintf(out, "\n| %s |", s.name)
		for _, op := range columns {
			fmt.Fprintf(out, " %s |", summary(r.delays[cell{s.name, op}]))
		}
	}
	fmt.Fprintln(out)
}

func summary(samples []time.Duration) string {
	sorted := slices.Sorted(slices.Values(samples))
	return fmt.Sprintf("%d (%d)", sorted[len(sorted)/2].Milliseconds(), sorted[len(sorted)-1].Milliseconds())
}

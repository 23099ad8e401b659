package harness

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// Shape is a cluster as an operator might have set it up. All of it is healthy: faults come on top.
type Shape struct {
	Voters   int       // the first machines; the others are learners
	Groups   int       // key groups
	Keyed    bool      // it has a cluster key, and so users
	Machines []Machine // by member number
}

// Machine is what differs between the members of a Shape.
type Machine struct {
	Priority  int           // --leader-priority
	Archives  bool          // --backup-continuous
	DiskBytes int64         // the size of its disk
	Sync      time.Duration // of each fsync
	Distance  time.Duration // a link's delay each way is the sum of its ends'
}

// AmpleDisk is the size of a disk that no test fills.
const AmpleDisk = 64 << 30

// shapeStream is chosen so that seed 1, which every change runs, is a small cluster with a learner, and so that
// the first four seeds have each number of voters.
const shapeStream = 265448

// DrawShape returns the shape of a seed.
func DrawShape(seed uint64) Shape {
	rng := rand.New(rand.NewPCG(seed, shapeStream))
	s := Shape{Voters: oneOf(rng, 1, 1, 2, 3, 3, 3, 5), Groups: oneOf(rng, 1, 1, 2, 4), Keyed: rng.IntN(3) == 0}
	ranked, archived := rng.IntN(2) == 0, rng.IntN(2) == 0
	for range s.Voters + rng.IntN(3) {
		m := Machine{
			Archives:  archived && rng.IntN(2) == 0,
			DiskBytes: oneOf[int64](rng, 384<<20, 512<<20, 512<<20, AmpleDisk),
			Sync:      oneOf[time.Duration](rng, 0, 0, 2, 10) * time.Millisecond,
			Distance:  oneOf[time.Duration](rng, 0, 0, 2, 10) * time.Millisecond,
		}
		if ranked {
			m.Priority = oneOf(rng, -1, 0, 1, 2)
		}
		s.Machines = append(s.Machines, m)
	}
	return s
}

// PlainShape returns a shape whose machines are equal and fast.
func PlainShape(voters, learners, groups int) Shape {
	s := Shape{Voters: voters, Groups: groups}
	for range voters + learners {
		s.Machines = append(s.Machines, Machine{DiskBytes: AmpleDisk})
	}
	return s
}

func oneOf[T any](rng *rand.Rand, choices ...T) T { return choices[rng.IntN(len(choices))] }

// Votes reports whether a member is a voter.
func (s Shape) Votes(member int) bool { return member < s.Voters }

// Spare returns how many voters the quorum can do without.
func (s Shape) Spare() int { return (s.Voters - 1) / 2 }

// Delay returns the delay of the link between two members, each way.
func (s Shape) Delay(a, b int) time.Duration { return s.Machines[a].Distance + s.Machines[b].Distance }

// String has a line for the cluster, and one for each member.
func (s Shape) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "shape: voters=%d learners=%d groups=%d key=%t", s.Voters, len(s.Machines)-s.Voters, s.Groups, s.Keyed)
	for i, m := range s.Machines {
		fmt.Fprintf(&b, "\n    m%d: votes=%t priority=%d archive=%t disk=%dMiB sync=%v distance=%v",
			i, s.Votes(i), m.Priority, m.Archives, m.DiskBytes>>20, m.Sync, m.Distance)
	}
	return b.String()
}

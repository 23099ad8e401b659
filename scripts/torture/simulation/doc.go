// Package simulation tests the promises of docs/guarantees.md in simulated time. Its tests run torture's workloads
// and checks against members in this process, under faults that are drawn from a seed. docs/reliability.md has the
// commands.
//
// A seed fixes the shape of the cluster, the order of the faults and the random streams of the clients. It does not
// fix the schedule of the goroutines, nor who wins an election, so a failure may need several runs to come again.
package simulation

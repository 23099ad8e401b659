// Bench compares the performance of witan and etcd on the same machine.
//
// It starts etcd 3.4 with its v2 API, witan with the same durability, and the "floor": an empty chi
// handler, which shows the minimum cost of a server on net/http. It loads them over raw keep-alive
// connections. The servers alternate for several rounds, so that noise affects all of them. The
// report shows medians, with the lowest and highest round.
//
// Times on a shared machine are noisy, so look at the server's CPU time per request and its ratio
// to etcd's in the same run. The column "others" is the share of the machine that unrelated
// processes used, and "steal" is the steal time.
//
//	go run ./scripts/bench                     everything, in tables
//	go run ./scripts/bench -write              the summary in docs/performance.md as well
//	go run ./scripts/bench -json               a JSON line per sample
//	go run ./scripts/bench -against before     bin/witan beside another witan
//	go run ./scripts/bench -h                  all flags
//
// session.go lists all measurements. Closed-loop loads are in workload.go and load.go; the others
// are in openloop.go, watch.go, scale.go, footprint.go and start.go. tables.go turns the samples
// into tables, and summary.go into the one table of that page.
package main

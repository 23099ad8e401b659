// Bench compares the performance of witan and etcd on the same machine, in one table.
//
// It starts etcd 3.4 with its v2 API, witan with the same durability, and optionally another witan.
// It loads them over raw keep-alive connections. The servers alternate for several rounds, so that
// noise affects all of them. The table shows medians, with the lowest and highest round.
//
// Times on a shared machine are noisy, so look at the server's CPU time per request and its ratio
// to etcd's in the same run.
//
//	make bench                                  the v2 API, beside etcd 3.4
//	make bench ARGS="--write"                   the same, into docs/internals/benchmarks.md as well
//	make bench ARGS="--workloads put,get"       some rows
//	make bench ARGS="--against OLD_BINARY"      beside another witan too
//	make bench-v3                               the v3 API over gRPC, beside etcd 3.7
//	make bench-v3 ARGS=--auth                   what its auth costs
//	make bench-v3 ARGS=--everyday               few writes in both APIs, a slow disk and an idle lease
//	make bench-v3 ARGS=--typical                three members with TLS, auth, leases, watchers and few requests
//	make bench ARGS=--typical-v2                the same for REST, with TTLs and long polls
//	make bench ARGS="--typical-v2 --no-tls"     the same without TLS
//	make bench-dns                              DNS queries, and the time until a change shows
//	make bench-uses                             locks and queues over HTTP, beside etcd 3.7 and NATS
//	make bench-failover                         stalls when a member fails, beside etcd 3.7 (a program of its own)
//	make bench ARGS=--replace                   replace a member with 10 GB amid writes
//	make bench ARGS=--archive                   what continuous backup costs, and how fast a replay is
//	make bench ARGS=--usage                     what du, top, changes, the list of services and a drain cost
//	make sizing                                 witan alone, by its numbers of keys and members
//	bin/bench -h                                all flags
//
// workload.go and v3workload.go list the rows, session.go runs them, and report.go makes the table.
// sizing.go has the rows and tables of --sizing, v3auth.go those of --auth, dns.go those of --dns,
// uses.go those of --uses, replace.go that of --replace, everyday.go those of --everyday, and typical.go those of --typical and --typical-v2.
// archive.go, archiveweek.go, usage.go and listings.go have the rows of --archive and --usage, and task.go measures their long tasks.
// pages.go writes tables and pictures into the manual.
package main

// Conformance compares a witan server with a real etcd, response by response.
//
// It starts both, sends them the same requests, and compares the responses. Requests come from the scripts in
// testdata and from random generators. One loop plays the steps (player.go), shrinks the sequences that show a
// difference (shrink.go) and reports them (report.go). api.go has what that loop needs to know of v2 and of v3.
//
// v2 (v2player.go) goes over raw connections. Status, headers and body are compared byte for byte. Indexes go
// through a one-to-one map (indexes.go), and times have a tolerance (body.go). v3 (v3player.go) is compared with
// etcd 3.7, over gRPC and over JSON. Watches are opened before a batch of writes and compared after it.
//
// deviations.go lists the intended differences with their reasons. Any other difference gives exit
// status 1. README.md explains how to run the program and read its report.
package main

// Conformance compares a witan server with a real etcd, answer by answer.
//
// It starts both, sends them the same requests over raw connections, and compares status, headers
// and body byte for byte. Indexes go through a one-to-one map (indexes.go), and times have a
// tolerance (body.go). Requests come from the scripts in testdata and from a random generator
// (generate.go). Watches are opened before a batch of writes and compared after it (watch.go).
//
// The files v3*.go do the same for the v3 API, with etcd 3.7, over gRPC and over JSON.
//
// deviations.go lists the intended differences with their reasons. Any other difference gives exit
// status 1. README.md explains how to run the program and read its report.
package main

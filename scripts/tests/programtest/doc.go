// Package programtest tests witan with real programs of other projects.
//
// Patroni, Traefik and SeaweedFS keep their state in the cluster, with TLS and a password. Each does the same work
// after every fault, and must get the same results from witan as from etcd, which runs first as the control.
// SeaweedFS is also the S3 server for witan's backups.
//
// Run it with make programs, which installs the programs and gives them a network with only loopback.
package programtest

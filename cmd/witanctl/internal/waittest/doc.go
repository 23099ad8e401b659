// Package waittest tests that every kind of waiting client is up to date, or says that it is not. It runs a table in
// simulated time, on an aged and busy cluster: each client, through each way to reach the members, under each fault.
package waittest

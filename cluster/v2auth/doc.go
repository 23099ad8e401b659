// Package v2auth is the table of users and roles of etcd's v2 API (docs/internals/v2-contract.md §4.8).
//
// A [Table] is immutable: applying a [Command] gives a new one. A [Grant] says
// what one caller may do under one table. The package is deterministic and does
// no I/O. It sees password hashes and never a password. Package cluster
// replicates the table and package httpapi enforces it.
package v2auth

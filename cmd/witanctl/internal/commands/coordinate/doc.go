// Package coordinate has the commands over the client's recipes: lock, elect,
// barrier, queue, register and discover. docs/coordination.md describes them.
package coordinate

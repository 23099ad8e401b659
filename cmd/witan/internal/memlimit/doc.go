// Package memlimit keeps the process within the memory that it may use. It finds the limit, from
// which other packages size their caches, and adjusts the soft limit of the Go heap to it.
package memlimit

// Package watch delivers changes of the key tree to watchers.
//
// A [Hub] receives the events of one key group in index order and passes each to the
// matching watchers. It reads past events from a [Source]. A [Merge] combines the
// events of several groups into one sequence, for the hub that serves watches of the
// root. A [Watcher] gets every matching event exactly once and in index order, or it is
// ended; no event is silently skipped (docs/internals/design.md §6, docs/internals/v2-contract.md §2).
//
// The package runs no background goroutine, does I/O only through Source, and never lets a watcher
// block a publisher. DESIGN.md gives the reasons.
package watch

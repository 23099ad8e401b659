// Package hub delivers events to watchers, whatever the events are and however watchers select
// them. E is the type of an event, and F that of a watcher's filter.
//
// Events have indexes, and several may share one. A [Watcher] gets every matching event exactly
// once, in the order of publication, or it is ended. It gets all matching events of an index, or
// none of them.
//
// The user of a [Hub] supplies [Rules] for its events, a [Registry] of the live watchers, and a
// [Source] of past events. watch/DESIGN.md gives the reasons.
package hub

// Package replicated is the life cycle of one replica's database, whatever state machine it holds.
//
// A [Store] owns a directory and an mvcc.Engine. It opens and closes them, copies them to other
// replicas as snapshots, notices damage, and gives disk space back. It does not know what keys,
// values or commands mean. A state machine describes itself with a [Machine], and applies a log
// entry like this:
//
//	BeginEntry
//	for each command:
//	    Sessions.Find       skip it if it is a duplicate
//	    Engine.WriterView   read, and stage the changes and a new head
//	    Sessions.Record
//	    Digest.Commit       fold them into the running hash
//	    Engine.Publish
//	EndEntry
//
// The steps are plain calls and not a framework, so that a write costs no indirection. The counters
// in this package's tests are a complete example.
package replicated

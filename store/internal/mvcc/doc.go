// Package mvcc keeps the versions of a store's keys, recent ones in memory and the rest in Badger.
//
// A version is the value of a key from one index on. A single writer adds versions with
// [Engine.Publish]. Any number of readers each take a [View], and read at any index that it covers.
//
//	Publish ─▶ active memtable ─▶ immutable memtable ─ flusher ─▶ DB (packs, segments, checkpoint)
//	   └─────▶ range cache ◀─ scans                       └─────▶ node cache
//
// Publish does no I/O. The flusher writes the memtable a few times a second, and then a
// [Checkpoint]. After a crash only the versions that the checkpoint covers are visible. The writer
// must then publish the lost versions again, with the same indexes and values.
//
// The package divides the keys into spaces (keys.go), but does not interpret the writer's keys, values
// or checkpoint record. Its memtables are not Badger's: Badger has its own, one level further down.
// store/DESIGN.md has the reasons for this design.
package mvcc

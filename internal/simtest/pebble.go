package simtest

import (
	"reflect"
	"sync"
	_ "unsafe" // for go:linkname
)

// pebbleTasks is a global pool of Pebble, whose items hold a channel. It stays zero in a test without Pebble.
//
//go:linkname pebbleTasks github.com/cockroachdb/pebble/sstable.writeTaskPool
var pebbleTasks sync.Pool

// A channel that one simulated test has made ends the process when another uses it. So all tasks get one that
// belongs to no test. They can share it: a writer of a table sends one value and takes one back, without waiting.
func init() { //nolint:gochecknoinits // it must precede all tests, also those in real time
	newTask := pebbleTasks.New
	if newTask == nil {
		return
	}
	shared := make(chan bool, 1024) // more than tables are written at once
	pebbleTasks.New = func() any {
		task := newTask()
		*(*chan bool)(reflect.ValueOf(task).Elem().FieldByName("compressionDone").Addr().UnsafePointer()) = shared
		return task
	}
}

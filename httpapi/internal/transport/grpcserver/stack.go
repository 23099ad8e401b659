package grpcserver

import "runtime"

// callStack is the size to which the goroutine's stack grows in a call that reaches the store.
const callStack = 16 << 10

// growStack makes the stack as large as callStack now, while it has few frames to adjust.
//
// Under a light load, the garbage collector shrinks a worker's stack between two of its calls. The next call would
// then copy its stack up to three times, with dozens of frames on it.
//
// The argument must be false. The compiler reserves the frame in any case, and so nothing is spent on clearing it.
//
//go:noinline
func growStack(use bool) {
	if use {
		var frame [callStack / 2]byte // the runtime doubles the stack until this fits beside the other frames
		runtime.KeepAlive(&frame)
	}
}

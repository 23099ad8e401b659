// Package recipe builds coordination on the v2 API: [Lock], [Semaphore],
// [Election], [Queue], [Barrier], [CyclicBarrier], [Registry] and [Topic]. Each
// keeps its keys in one directory. All but Topic, [Queue.MaxTries] and delays also
// work with etcd. Calls retry temporary failures until their context ends.
//
// Members serve the same over HTTP, by the same rules and keys: the lock with the
// Dir /locks/NAME is /v2/locks/NAME, and so on.
//
// # Paused holders
//
// A process holds a [Lease]: a key with a TTL that it renews. A process
// can be paused for longer than the TTL at any moment, also between checking its
// lease and acting on it. No lock can prevent that. The protected resource has
// to reject the late action: by [Lease.Token], or for keys by [Lease.Guard].
//
// # Cancellation
//
// Nothing is created under a context that has ended. A call whose context ends
// while it creates its key waits for the response and removes the key, so it may
// return later than its deadline. If the cluster fails at that moment, the key
// can stay until its TTL is over.
package recipe

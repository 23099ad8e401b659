package mirror

import "time"

// node is a key of either API, or a directory of v2.
type node struct {
	key, value string
	lease      int64  // v3
	modified   uint64 // the index or revision of its last change

	dir    bool
	root   bool // it is v2's "/", which is compared but not counted
	parent bool // the listing that it is from has nodes below it
	// deadline is when the node expires, on this program's clock, so that the
	// clocks of the servers do not matter. It is zero without a TTL.
	deadline time.Time
	// expiration is the server's own figure. It changes with every refresh.
	expiration time.Time
}

// expires reports whether there is a node, and it has a TTL.
func (n *node) expires() bool { return n != nil && !n.deadline.IsZero() }

// isTemporary reports whether there is a node, and it has a TTL or a lease.
func (n *node) isTemporary() bool { return n.expires() || (n != nil && n.lease != 0) }

// ttl returns the time left, rounded up to at least a second; 0 without a TTL.
func (n *node) ttl() time.Duration {
	if !n.expires() {
		return 0
	}
	return max(time.Until(n.deadline), 0).Truncate(time.Second) + time.Second
}

// change is one write to the destination. Doing it twice has the effect of doing it once.
type change struct {
	key   string
	node  *node // nil removes the key, and in a tree all below it
	extra bool  // it removes what a comparison has found
	file  bool  // the event is known to be about a file
	// replacesFile marks a directory that takes the place of a file.
	replacesFile bool
	// implied marks a directory that later changes create on their way. It may be denied: a role
	// such as /app/* does not allow writing /app.
	implied bool

	// These are only for migrate; see switched.go.
	prev        *node         // what the source had before; nil if nothing
	prevUnknown bool          // the source has compacted it
	tree        bool          // it is about a directory
	expired     bool          // it is an expiry, which is not copied
	lingers     time.Duration // for an expiry: how much longer the copy may live, before any allowance for delays
}

func (c *change) removesTree() bool { return c.tree && c.node == nil }

// endsTree reports whether the change removes a directory's contents, now or when its TTL ends.
func (c *change) endsTree() bool { return c.removesTree() || (c.tree && c.node.expires()) }

func (c *change) size() int {
	if c.node == nil {
		return len(c.key)
	}
	return len(c.key) + len(c.node.value)
}

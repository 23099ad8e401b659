package store

// Target returns the key that c writes. For OpCreateInOrder it has the length and the depth of that
// key, whose name is not known before c is applied.
func (c *Command) Target() Key {
	if c.Op == OpCreateInOrder {
		return c.Key.Child("00000000000000000000")
	}
	return c.Key
}

// IsDeep reports whether c writes a key of more than MaxDepth components that is not too long. Such
// a command takes effect only with Old, the format without that limit. A batch cannot have Old.
func (c *Command) IsDeep() bool {
	k := c.Target()
	return k.Depth() > MaxDepth && k.CheckLength() == nil
}

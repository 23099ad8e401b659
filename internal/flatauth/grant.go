package flatauth

// Grant is what one user may do under one table. The zero Grant allows nothing.
type Grant struct{}

// Grant returns the union of the roles of a user. It is cheap enough for every request. An unknown user
// may do nothing. It does not look at Enabled.
func (t *Table) Grant(user string) Grant { panic("SKELETON") }

// Root reports whether the user has the role root.
func (g Grant) Root() bool { panic("SKELETON") }

// Reads reports whether a key, or the whole of a range as in a request, may be read.
func (g Grant) Reads(key, rangeEnd []byte) bool { panic("SKELETON") }

// Writes is like Reads, for writing.
func (g Grant) Writes(key, rangeEnd []byte) bool { panic("SKELETON") }

package changelist

// Gap is a path at or below which a listing of the past may lack keys.
type Gap struct {
	Path  string
	Cause Cause
}

// Cause says which keys a Gap may hide. Each cause includes those before it.
type Cause uint8

// The causes. Their order is part of the format of the lasting versions.
const (
	Expiring Cause = iota // only keys that had a TTL, or a directory with a TTL above them
	Unkept                // the path is not meant to have a past: it is rewritten all the time, or holds queues and the like
	Lost                  // any key: versions were evicted or forgotten
)

// String returns the word of the HTTP API.
func (c Cause) String() string { return [...]string{"expiring", "unkept", "lost"}[c] }

package coord

import (
	"context"
	"errors"
	"path"
	"strconv"
	"strings"
)

// The ids of jobs and messages are indexes. This file is for keys that were written again, as by a restore: their
// ids are then not the indexes of their creation, and may be of another cluster.

const idDigits = 20

// ParseID is the inverse of ID.
func ParseID(name string) (index uint64, ok bool) {
	if len(name) != idDigits {
		return 0, false
	}
	index, err := strconv.ParseUint(name, 10, 64)
	return index, err == nil
}

// IsMissingJob reports whether err says that an id names no job, or none in the state that is needed.
func IsMissingJob(err error) bool { return errors.Is(err, ErrNoJob) || errors.Is(err, ErrNotFailed) }

// WithJobID calls f with an id as it is typed, since a job can have any name. If there is no such job, it adds
// the leading zeros. It returns the id that it has used last.
func WithJobID[T any](ctx context.Context, id string, f func(context.Context, string) (T, error)) (string, T, error) {
	result, err := f(ctx, id)
	if index, invalid := strconv.ParseUint(id, 10, 64); IsMissingJob(err) && invalid == nil && ID(index) != id {
		id = ID(index)
		result, err = f(ctx, id)
	}
	return id, result, err
}

// isIssuedID reports whether a name begins with an ID, as that of each job which the rules have added.
func isIssuedID(name string) bool {
	_, ok := ParseID(name[:min(len(name), idDigits)])
	return ok
}

// Part is what a key is to its queue or topic.
type Part uint8

// The parts that hold an index.
const (
	PartJob      Part = iota + 1 // due, delayed or failed
	PartClaim                    // or the count of a job's claims, or the reason of its failure
	PartMessage                  // of a topic
	PartLink                     // of a topic's chain
	PartHead                     // of that chain
	PartPosition                 // of a subscriber; the index is in the value
)

// Numbered is a key below QueuesDir or TopicsDir that holds an index.
type Numbered struct {
	Dir  string // of the queue or topic
	Part Part
	ID   uint64
	At   int // where the id begins in the key
}

// ParseNumbered reports whether key is such a key.
func ParseNumbered(key string) (k Numbered, ok bool) {
	inQueue := strings.HasPrefix(key, QueuesDir+"/")
	if !inQueue && !strings.HasPrefix(key, TopicsDir+"/") {
		return k, false
	}
	parent, name := path.Dir(key), nameOf(key)
	k.Dir, k.At = path.Dir(parent), len(parent)+1
	switch kind := nameOf(parent); {
	case inQueue && (kind == claimsDir || kind == triesDir):
		k.Part = PartClaim
	case inQueue && (kind == jobsDir || kind == failedDir || kind == delayedDir):
		k.Part, k.At = PartJob, k.At+strings.LastIndexByte(name, '_')+1
	case inQueue && strings.HasSuffix(parent, "/"+reasonsDir):
		k.Dir, k.Part = path.Dir(k.Dir), PartClaim
	case inQueue:
		return k, false
	case name == "position" && nameOf(k.Dir) == subscribersDir:
		return Numbered{Dir: path.Dir(k.Dir), Part: PartPosition}, true
	case name == headName:
		return Numbered{Dir: parent, Part: PartHead}, true
	case kind == linksDir:
		k.Part = PartLink
	default:
		k.Dir, k.Part = parent, PartMessage
	}
	id := key[k.At:]
	if inQueue {
		id, _, _ = strings.Cut(id, "-") // see freeID
	}
	k.ID, ok = ParseID(id)
	return k, ok && !strings.Contains(k.Dir, "/_")
}

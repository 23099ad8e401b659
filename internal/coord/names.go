package coord

import (
	"context"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/internal/contender"
)

// This file says which keys make up a name, and which of them are needed. A name that holds nothing
// needed is idle (docs/limits.md).

// MaxIdleNames is how many idle names each of the Collections keeps. Members remove the longest idle beyond that.
const MaxIdleNames = 1000

// SweepName is a key that marks a directory as a name where nothing else shows that the rules have used it.
// In one of the Collections it marks all older directories, and has every idle name removed.
const SweepName = "_sweep"

// Collections are the directories below which names are kept.
var Collections = []string{LocksDir, ElectionsDir, BarriersDir, QueuesDir, TopicsDir}

var queueDirs = []string{jobsDir, claimsDir, triesDir, failedDir, reasonsDir, delayedDir}

// Name is the directory of a lock, an election, a barrier, a queue or a topic.
type Name struct{ Collection, Dir string }

// NameOf returns the name to which a key would belong. A client's name may have several parts. For a key
// that stands directly in a collection, Dir is the collection.
func NameOf(key string) (_ Name, ok bool) {
	for _, c := range Collections {
		if len(key) <= len(c) || key[len(c)] != '/' || key[:len(c)] != c {
			continue
		}
		for end := len(c); ; {
			part, _, more := strings.Cut(key[end+1:], "/")
			if !more || end > len(c) && isOwnDir(c, part) {
				return Name{c, key[:end]}, true
			}
			end += 1 + len(part)
		}
	}
	return Name{}, false
}

// isOwnDir reports whether a path in a name is a directory of the rules, and not another name.
func isOwnDir(collection, inName string) bool {
	return strings.HasPrefix(inName, "_") || collection == QueuesDir && slices.Contains(queueDirs, inName)
}

// IsClaim reports whether a worker that follows the rules has written a key with this value.
func IsClaim(key, value string) bool {
	return strings.HasSuffix(key[:strings.LastIndexByte(key, '/')+1], "/"+claimsDir+"/") && contender.TTLIn(value) > 0
}

// Needs reports whether a node below n.Dir keeps the name. The others mean nothing once they are all that is
// left. A key that the rules do not know is needed.
func (n Name) Needs(node Node) bool {
	switch inName := node.Key[len(n.Dir)+1:]; {
	case node.Expires:
		return true
	case node.Dir:
		return !isOwnDir(n.Collection, inName)
	case inName == SweepName:
		return false
	case n.Collection == BarriersDir:
		return inName != PassedName
	case n.Collection == TopicsDir:
		return inName != headName
	case n.Collection == QueuesDir:
		_, ofJob := ParseNumbered(node.Key)
		leftover := ofJob && (path.Dir(inName) == triesDir || path.Dir(inName) == reasonsDir)
		return !leftover && inName != delayedDir+"/_id"
	}
	return true
}

// IsOwnValue reports whether a key that no name Needs has a value as the rules write it there.
func IsOwnValue(key, value string) bool {
	if strings.HasPrefix(nameOf(key), "_") { // only the index of such a key counts
		return value == ""
	}
	if strings.HasSuffix(path.Dir(key), "/"+reasonsDir) {
		value, _, _ = strings.Cut(value, " ")
	}
	_, err := strconv.ParseUint(value, 10, 64)
	return err == nil
}

// ShowsUse reports whether a key below n.Dir is a trace of the rules. Only hidden names count, because a
// program of its own may well have a directory "claims". Other names are known by contender.HasV2Name and IsClaim.
func (n Name) ShowsUse(key string) bool {
	switch key[len(n.Dir)+1:] {
	case SweepName, requestsDir, "_links", subscribersDir, reasonsDir, delayedDir + "/_id":
		return true
	}
	return false
}

// leaveTrace lets a queue count as idle once it is empty. Jobs alone look like any in-order keys, and a purge
// removes the other traces. After a failure only an empty directory stays.
//
// It is called before a removal, so that the removal is the newest change of the queue, which a user would undo.
func (q Queue) leaveTrace(ctx context.Context) {
	key := q.dir(SweepName)
	if _, swept := NameOf(key); !swept || q.Dir == QueuesDir {
		return
	}
	if page, err := q.Keys.Get(ctx, key, Read{Limit: 1, Stale: true}); err == nil && !page.Found {
		_, _ = q.Keys.Do(ctx, Op{Kind: Set, Key: key})
	}
}

package coord

import (
	"path"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/contender"
)

// skipName is a key that earlier releases wrote to use up indexes.
const skipName = "_skip"

// Applications also keep settings below the Collections, such as /topics/orders/partitions. A rollback or an undo
// must restore those, and leave alone the keys that these rules use. The console has a copy of the part for queues and
// topics, in views/past/layout.js.

// FitsLayout reports whether a key with a value would be part of a lock, an election, a barrier, a queue or a topic
// below one of the Collections. It judges the path alone, and does not know of TTLs; see IsInLine.
func FitsLayout(key string) bool {
	owner, ok := NameOf(key)
	if !ok {
		return false
	}
	name := nameOf(key)
	if name == SweepName || strings.Contains(key, "/"+requestsDir+"/") {
		return true
	}
	_, hasID := ParseID(name) // a message, a link, or a job of etcd's classic queue of in-order keys
	switch owner.Collection {
	case QueuesDir:
		return hasID || isInQueueDir(key)
	case TopicsDir:
		return hasID || name == headName || name == skipName || strings.Contains(key, "/"+subscribersDir+"/")
	case BarriersDir:
		return contender.HasV2Name(key) || name == PassedName || name == OpenName
	}
	return contender.HasV2Name(key)
}

// isInQueueDir reports whether a key is directly inside one of a queue's directories. Its own name does not matter,
// because a job can have any.
func isInQueueDir(key string) bool {
	dir := path.Dir(key)
	if strings.HasSuffix(dir, "/"+reasonsDir) {
		dir = path.Dir(dir)
	}
	return slices.Contains(queueDirs, nameOf(dir))
}

// IsInLine reports whether a key that has a TTL counts as a contender. At a lock, an election or a barrier, any such
// key does, whatever its name.
func IsInLine(key string) bool {
	owner, ok := NameOf(key)
	return ok && owner.Collection != QueuesDir && owner.Collection != TopicsDir
}

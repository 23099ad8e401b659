// Package datafiles has the facts about the files of a data directory that both the program and the cluster layer need.
package datafiles

import (
	"path/filepath"
	"strings"

	"github.com/witan-kv/witan/internal/util/durable"
)

// Intended is the empty file that MarkIntended writes.
const Intended = "location-intended"

// MarkIntended records that a new data directory is where the settings said. Such a directory cannot hold misplaced
// data, so an operator who names another directory later gets that one.
func MarkIntended(dir string) error { return durable.WriteFile(filepath.Join(dir, Intended), nil) }

// NoMemberFolder is for operators whose scripts move or delete etcd's folder.
const NoMemberFolder = "unlike etcd, witan has no member/ folder, so always move the whole data directory"

// IsIncidental reports whether a volume that its operator considers empty may have an entry with this name.
// File systems, storage appliances and tools add entries such as .snapshot, #recycle, @eaDir and .gitkeep.
func IsIncidental(name string) bool {
	return name == "lost+found" || strings.IndexAny(name, ".#@~") == 0
}

package fault

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// FileKind is a class of files in the data directory of a witan member.
type FileKind struct {
	Name       string
	matches    func(path string) bool // path is relative to the data directory
	newestOnly bool                   // the server reads only the newest file
}

// FileKinds returns all kinds of files that the server reads.
func FileKinds() []FileKind {
	glob := func(pattern string) func(string) bool {
		return func(path string) bool {
			ok, _ := filepath.Match(pattern, path)
			return ok
		}
	}
	store := func(pattern string) func(string) bool { return glob("group-*/db-*/" + pattern) }
	log := func(pattern string) func(string) bool { return glob("raft/*/*/logdb-*/" + pattern) }
	return []FileKind{
		{Name: "store table", matches: store("*.sst")},
		{Name: "store memtable log", matches: store("*.mem")},
		{Name: "store value log", matches: store("*.vlog")},
		{Name: "store MANIFEST", matches: store("MANIFEST")},
		{Name: "store KEYREGISTRY", matches: store("KEYREGISTRY")},
		{Name: "store DISCARD", matches: store("DISCARD")},
		{Name: "store WITNESS", matches: store("WITNESS")},
		{Name: "store CURRENT", matches: glob("group-*/CURRENT")},
		{Name: "store LOCK", matches: glob("group-*/LOCK")},
		{Name: "raft log", matches: log("*.log"), newestOnly: true},
		{Name: "raft table", matches: log("*.sst")},
		{Name: "raft blob file", matches: glob("raft/*.blob")},
		{Name: "raft MANIFEST", matches: log("MANIFEST-*"), newestOnly: true},
		{Name: "raft CURRENT", matches: log("CURRENT")},
		{Name: "raft OPTIONS", matches: log("OPTIONS-*"), newestOnly: true},
		{Name: "raft snapshot", matches: func(path string) bool {
			return strings.HasPrefix(path, "raft/") && strings.Contains(path, "snapshot-part-1") && strings.HasSuffix(path, ".gbsnap")
		}},
		{Name: "raft snapshot of a key group", matches: func(path string) bool {
			return strings.HasPrefix(path, "raft/") && strings.Contains(path, "snapshot-part-") &&
				!strings.Contains(path, "snapshot-part-1/") && strings.HasSuffix(path, ".gbsnap")
		}},
		{Name: "raft high-water mark", matches: glob("raft/witness")},
		{Name: "raft node id", matches: glob("raft/NODEHOST.ID")},
		{Name: "raft settings", matches: glob("raft/dragonboat.ds")},
		{Name: "identity", matches: glob("identity.json")},
		{Name: "lock", matches: glob("lock")},
	}
}

// files returns the non-empty files of this kind in a data directory.
func (k *FileKind) files(dir string) ([]string, error) {
	var out []string
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, ".damaged") { // a quarantined store
			return fs.SkipDir
		}
		if err != nil || e.IsDir() || !k.matches(path) {
			return err
		}
		if info, err := e.Info(); err != nil || info.Size() == 0 {
			return err
		}
		out = append(out, filepath.Join(dir, path))
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("look for a %s: %w", k.Name, err)
	}
	if slices.Sort(out); k.newestOnly && len(out) > 1 {
		out = out[len(out)-1:]
	}
	return out, nil
}

// logEnd returns the offset at which a Pebble write-ahead log ends. The file may be recycled, so
// records of an older log may follow. It consists of 32 KiB blocks of chunks, and each chunk has a
// header: checksum (4 bytes), length (2), type (1) and log number (4).
func logEnd(path string, b []byte) int {
	const block, header = 32 << 10, 11
	number, err := strconv.ParseUint(strings.TrimSuffix(filepath.Base(path), ".log"), 10, 64)
	if err != nil {
		return len(b)
	}
	end := 0
	for at := 0; at+header <= len(b); {
		if block-at%block < header {
			at += block - at%block
			continue
		}
		size, of := int(binary.LittleEndian.Uint16(b[at+4:])), binary.LittleEndian.Uint32(b[at+7:])
		if kind := b[at+6]; kind < 5 || kind > 8 || of != uint32(number) || at+header+size > len(b) {
			break
		}
		at += header + size
		end = at
	}
	return end
}

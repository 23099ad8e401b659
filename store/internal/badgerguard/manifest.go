package badgerguard

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/dgraph-io/badger/v4/pb"
	"google.golang.org/protobuf/proto"

	"github.com/witan-kv/witan/store/internal/wire"
)

// manifest is Badger's log of created and deleted tables. The file has 8 bytes of magic, followed
// by change sets. Each set is preceded by its length and its CRC-32C (4 bytes each, big-endian).
type manifest struct {
	sets    []*pb.ManifestChangeSet
	end     int64 // offset after the last valid set
	corrupt bool  // the next set is invalid, not just truncated; Badger will reject the file

	missing bool // the file does not exist
}

const (
	manifestMagic = 8
	manifestHead  = 8
)

func manifestPath(dir string) string { return filepath.Join(dir, "MANIFEST") }

// readManifest reads the manifest in dir. Like Badger, it ignores a truncated set at the end. The
// high-water mark detects whether that set had been complete.
func readManifest(dir string) (manifest, error) {
	b, err := os.ReadFile(manifestPath(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return manifest{missing: true}, nil
	}
	if err != nil {
		return manifest{}, fmt.Errorf("store: %w", err)
	}
	if len(b) < manifestMagic {
		return manifest{}, nil
	}
	return parseManifest(b[manifestMagic:], manifestMagic), nil
}

// parseManifest decodes the change sets in b, which starts at offset begin of the file.
func parseManifest(b []byte, begin int64) (m manifest) {
	m.end = begin
	for len(b) >= manifestHead {
		size, sum := uint64(binary.BigEndian.Uint32(b)), binary.BigEndian.Uint32(b[4:])
		b = b[manifestHead:]
		if size > uint64(len(b)) {
			break
		}
		set := &pb.ManifestChangeSet{}
		if wire.Checksum(b[:size]) != sum || proto.Unmarshal(b[:size], set) != nil {
			m.corrupt = true
			break
		}
		m.sets, m.end = append(m.sets, set), m.end+manifestHead+int64(size)
		b = b[size:]
	}
	return m
}

// manifestReader follows a manifest that Badger is appending to.
type manifestReader struct {
	file os.FileInfo // identifies the file that end refers to
	end  int64
}

// read returns the sets added since the last call. Badger rewrites the manifest after thousands
// of changes. Then, and on the first call, rewritten is true and the first set lists all tables.
func (r *manifestReader) read(dir string) (sets []*pb.ManifestChangeSet, rewritten bool, err error) {
	f, err := os.Open(manifestPath(dir))
	if err != nil {
		return nil, false, fmt.Errorf("store: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	info, err := f.Stat()
	if err != nil {
		return nil, false, fmt.Errorf("store: %w", err)
	}
	if rewritten = r.file == nil || !os.SameFile(r.file, info) || info.Size() < r.end; rewritten {
		r.file, r.end = info, manifestMagic
	}
	b, err := io.ReadAll(io.NewSectionReader(f, r.end, max(info.Size()-r.end, 0)))
	if err != nil {
		return nil, false, fmt.Errorf("store: %w", err)
	}
	m := parseManifest(b, r.end)
	r.end = m.end
	return m.sets, rewritten, nil
}

// tables maps the number of each existing table to the change that created it.
type tables map[uint64]*pb.ManifestChange

func (t tables) apply(set *pb.ManifestChangeSet) {
	for _, change := range set.Changes {
		if isDelete(change) {
			delete(t, change.Id)
		} else {
			t[change.Id] = change
		}
	}
}

// live returns the tables that exist after all changes, and the highest table number in any
// change. Other table files in the directory are unfinished or obsolete.
func (m *manifest) live() (live tables, highest uint64) {
	live = tables{}
	for _, set := range m.sets {
		live.apply(set)
		for _, change := range set.Changes {
			highest = max(highest, change.Id)
		}
	}
	return live, highest
}

// appendManifest truncates the manifest at offset end, appends set, and syncs the file.
func appendManifest(dir string, end int64, set *pb.ManifestChangeSet) (err error) {
	body, err := proto.Marshal(set)
	if err != nil {
		return err
	}
	b := binary.BigEndian.AppendUint32(nil, uint32(len(body)))
	b = binary.BigEndian.AppendUint32(b, wire.Checksum(body))
	f, err := os.OpenFile(manifestPath(dir), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if err := f.Truncate(end); err != nil {
		return err
	}
	if _, err := f.WriteAt(append(b, body...), end); err != nil {
		return err
	}
	return f.Sync()
}

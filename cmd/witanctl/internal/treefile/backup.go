package treefile

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"time"
	"unicode/utf8"

	"github.com/witan-kv/witan/internal/coord"
	"github.com/witan-kv/witan/store/backup"
)

// BackupInfo describes a backup that has been read.
type BackupInfo struct {
	backup.Info
	Nodes          int
	V3Keys, Leases int
}

// ErrNoBackup is the error for a file that does not begin like a backup.
var ErrNoBackup = errors.New("not a backup of witan, nor a snapshot of etcd; for a dump use 'witanctl load'")

// ReadBackup calls visit for each node and v3 key of a backup. The checksum is verified at
// the end, so the nodes may be used only after it has returned without an error.
// They share memory with a whole chunk of the file.
func ReadBackup(r io.Reader, visit func(Layout, Node)) (BackupInfo, error) {
	buffered := bufio.NewReader(r)
	if start, _ := buffered.Peek(len(backup.Magic)); string(start) != backup.Magic {
		return BackupInfo{}, ErrNoBackup
	}
	in, err := backup.NewReader(buffered)
	if err != nil {
		return BackupInfo{}, err
	}
	defer in.Close()
	if err := readV3(in, visit); err != nil {
		return BackupInfo{}, err
	}
	info := BackupInfo{Info: in.Info(), V3Keys: int(in.FlatKeys()), Leases: int(in.Leases())}
	for {
		saved, err := in.Next()
		if errors.Is(err, io.EOF) {
			return info, nil
		}
		if err != nil {
			return BackupInfo{}, err
		}
		n := Node{Key: saved.Key, Value: saved.Value, Dir: saved.Dir}
		if saved.HasTTL {
			n.TTL = secondsLeft(saved.Left)
		}
		if k, ok := coord.ParseNumbered(n.Key); ok && k.Part == coord.PartPosition && n.Value == "" {
			n.Index = saved.CreatedIndex // which is the position
		}
		visit(V2, n)
		info.Nodes++
	}
}

// readV3 gives each key the whole TTL of its lease. A lease that was granted for the time left would be renewed
// for only that long, ever after.
func readV3(in *backup.Reader, visit func(Layout, Node)) error {
	ttls := map[int64]int64{}
	return in.ReadFlat(func(l *backup.Lease) error {
		ttls[l.ID] = l.TTL
		return nil
	}, func(k *backup.FlatKey) error {
		visit(V3, Node{Key: k.Key, Value: k.Value, TTL: ttls[k.Lease], Lease: k.Lease})
		return nil
	})
}

// secondsLeft is never 0, since a key that is about to expire must not become permanent.
func secondsLeft(left time.Duration) int64 { return max(int64(left/time.Second), 1) }

// ParseBackup returns the nodes of one key space of a backup that are at and below root.
func ParseBackup(in io.Reader, layout Layout, root string) (*Tree, BackupInfo, error) {
	var nodes Builder
	var invalid string
	info, err := ReadBackup(in, func(l Layout, n Node) {
		if l == layout && Within(n.Key, root) {
			if nodes.Add(n); l == V2 && !utf8.ValidString(n.Key) {
				invalid = n.Key
			}
		}
	})
	if err == nil && invalid != "" { // a listing would show it under another name
		err = fmt.Errorf("the key %q is not UTF-8; name a DIR without it, or use 'witan restore'", invalid)
	}
	return nodes.Tree(layout, root), info, err
}

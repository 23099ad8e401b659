package treefile

import (
	"bufio"
	"errors"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/witan-kv/witan/store/backup"
)

// BackupInfo describes a backup that has been read.
type BackupInfo struct {
	ClusterID string // hexadecimal
	Index     uint64
	Nodes     int
}

// ReadBackup calls visit for each node of a backup. The checksum is verified at
// the end, so the nodes may be used only after it has returned without an error.
func ReadBackup(r io.Reader, visit func(Node)) (BackupInfo, error) {
	buffered := bufio.NewReader(r)
	if start, _ := buffered.Peek(len(backup.Magic)); string(start) != backup.Magic {
		return BackupInfo{}, errors.New("not a backup of witan; for a dump use 'witanctl load'")
	}
	in, err := backup.NewReader(buffered)
	if err != nil {
		return BackupInfo{}, err
	}
	defer in.Close()
	info := BackupInfo{ClusterID: strconv.FormatUint(in.Info().ClusterID, 16), Index: in.Info().Index}
	for {
		saved, err := in.Next()
		if errors.Is(err, io.EOF) {
			return info, nil
		}
		if err != nil {
			return BackupInfo{}, err
		}
		// The copies keep a node from holding a whole chunk of the file in memory.
		n := Node{Key: strings.Clone(saved.Key), Value: strings.Clone(saved.Value), Dir: saved.Dir}
		if saved.HasTTL {
			n.TTL = max(int64(saved.Left/time.Second), 1)
		}
		visit(n)
		info.Nodes++
	}
}

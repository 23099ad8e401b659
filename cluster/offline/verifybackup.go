package offline

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/store/backup"
)

// BackupReport is the result of VerifyBackup.
type BackupReport struct {
	backup.Info
	Nodes            uint64
	FlatKeys, Leases uint64 // of the v3 API
	FlatUsers        UserReport
	TreeUsers        UserReport
	SHA256           string
	Etcd             *EtcdReport // nil unless the file is a snapshot of etcd
}

// VerifyBackup reads a backup, or a snapshot of etcd 3, to its end, and checks its structure and its
// checksums. A snapshot of etcd may need room in os.TempDir.
func VerifyBackup(ctx context.Context, r io.Reader) (BackupReport, error) {
	in, err := openSource(ctx, r, os.TempDir(), false)
	if err != nil {
		return BackupReport{}, err
	}
	defer in.Close()
	v2Users, v2Err := v2auth.Decode(in.Info().Auth)
	v3Users, v3Err := v3auth.Decode(in.Info().FlatAuth)
	if err = errors.Join(v2Err, v3Err); err == nil {
		err = readToEnd(in)
	}
	return reportOf(in, v2Users, v3Users), err
}

// reportOf describes what has been read of a source, and its users.
func reportOf(in source, v2Users *v2auth.Table, v3Users *v3auth.Table) BackupReport {
	treeUsers, flatUsers := userReports(v2Users, v3Users)
	return BackupReport{
		Info: in.Info(), Nodes: in.Nodes(), FlatKeys: in.FlatKeys(), Leases: in.Leases(), FlatUsers: flatUsers, TreeUsers: treeUsers,
		SHA256: in.SHA256(), Etcd: etcdReport(in),
	}
}

func readToEnd(in source) error {
	if err := in.ReadFlat(func(*backup.Lease) error { return nil }, func(*backup.FlatKey) error { return nil }); err != nil {
		return err
	}
	for {
		if _, err := in.Next(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

package offline

import (
	"bytes"
	"strings"

	"github.com/witan-kv/witan/store/backup"
)

// foreignFiles are the files that get taken for backups, by a mark that is in their first bytes.
var foreignFiles = []struct {
	offset int // of the mark, or -1 for anywhere
	mark   string
	what   string
}{
	{0, "\x1f\x8b", "is compressed with gzip; unpack it first, or pipe it from gzip -dc"},
	{0, "\x28\xb5\x2f\xfd", "is compressed with zstd; unpack it first, or pipe it from zstd -dc"},
	{0, "\xfd7zXZ\x00", "is compressed with xz; unpack it first, or pipe it from xz -dc"},
	{0, "BZh", "is compressed with bzip2; unpack it first, or pipe it from bzip2 -dc"},
	{0, "\x04\x22\x4d\x18", "is compressed with lz4; unpack it first, or pipe it from lz4 -dc"},
	{0, "PK\x03\x04", "is a zip archive; unpack it first"},
	{257, "ustar", "is a tar archive; unpack it first"},
	{0, "SQLite format 3", "is a database of SQLite"},
	{-1, `{"Root":{"Path":`, "is a .snap file of etcd, which has only the keys of v2; copy those from a running etcd with witanctl migrate"},
	{8, "\x08\x04\x10\x00", "is a write-ahead log of etcd; take the file member/snap/db, or one from etcdctl snapshot save"},
}

// foreignError says what a file is instead of a backup. It counts as backup.ErrDamaged.
type foreignError string

func (e foreignError) Error() string {
	return "the file is neither a backup of witan nor a snapshot of etcd 3: it " + string(e)
}

func (foreignError) Is(target error) bool { return target == backup.ErrDamaged }

// rejectForeign returns an error unless head may be the beginning of a backup of witan.
func rejectForeign(head []byte) error {
	if len(head) == 0 || strings.HasPrefix(backup.Magic, string(head[:min(len(head), len(backup.Magic))])) {
		return nil
	}
	for _, f := range foreignFiles {
		if f.offset < 0 && bytes.Contains(head, []byte(f.mark)) ||
			f.offset >= 0 && bytes.HasPrefix(head[min(f.offset, len(head)):], []byte(f.mark)) {
			return foreignError(f.what)
		}
	}
	if !bytes.ContainsFunc(head, func(c rune) bool { return c < '\t' }) {
		return foreignError("is text; for a dump, use witanctl load")
	}
	return foreignError("is of another kind, or its beginning is damaged")
}

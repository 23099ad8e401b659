package etcdsnap_test

import (
	"bytes"
	"io"
	"testing"

	"github.com/witan-kv/witan/cluster/offline"
)

// The hashes are those that etcdutl 3.7.4 prints for these databases.
func TestStatus(t *testing.T) {
	t.Parallel()
	d := filledDatabase()
	d.remove(301, 0, "key7")
	d.remove(301, 1, "never")
	d["key"][revision(1301, 0)] = []byte{} // of --bump-revision
	d["meta"]["storageVersion"] = []byte("3.6.0")
	d["unknown"] = map[string][]byte{"k": []byte("v")}
	for name, tc := range map[string]struct {
		file []byte
		want offline.SnapshotStatus
	}{
		"empty":  {emptyDatabase().file(t), offline.SnapshotStatus{Hash: 383300365}},
		"filled": {d.file(t), offline.SnapshotStatus{Hash: 4186211155, Revision: 1301, Keys: 251, Version: "3.6.0"}},
	} {
		tc.want.Size = int64(len(tc.file))
		for _, r := range []io.Reader{onDisk(t, withChecksum(tc.file)), bytes.NewReader(tc.file)} {
			if got, err := offline.ReadSnapshotStatus(t.Context(), r); got != tc.want || err != nil {
				t.Errorf("%s, from %T: %+v, %v; want %+v", name, r, got, err, tc.want)
			}
		}
	}
}

package recovery

import (
	"strings"
	"testing"

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cmd/witan/internal/command"
)

func TestEtcdutlStatuses(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		args   string
		status int
		want   string
	}{
		{"version", command.ExitOK, "etcdutl version: 3.7.4\nAPI version: 3.7\n"},
		{"", command.ExitOK, "usage: witan snapshot restore"},
		{"snapshot restore --help", command.ExitOK, "--skip-hash-check"},
		{"snapshot restore", exitBadArgs, "Error: snapshot restore needs the name of one file"},
		{"snapshot status a b", exitBadArgs, "got 2 arguments"},
		{"snapshot restore f --bump-revision 1", exitBadArgs, "go together"},
		{"snapshot restore f --mark-compacted", exitBadArgs, "go together"},
		{"snapshot restore f --groups 2", command.ExitFailed, "unknown flag: --groups"},
		{"--data-dir d snapshot restore nowhere", command.ExitFailed, "Error: open nowhere"},
		{"--write-out=table snapshot status nowhere", command.ExitFailed, "Error: open nowhere"},
		{"snapshot status f -w protobuf", exitBadFormat, "is not one of"},
		{"snapshot status .", command.ExitFailed, "is a directory"},
		{"snapshot status doc.go", command.ExitFailed, "it is text"},
		{"snapshot save f", command.ExitFailed, "etcdctl saves a snapshot"},
		{"defrag --data-dir d", command.ExitFailed, "has no command defrag"},
		{"put k v", command.ExitFailed, `unknown command "put"`},
	} {
		var out strings.Builder
		if status := Etcdutl(t.Context(), "etcdutl", "test", strings.Fields(tc.args), &out, &out); status != tc.status || !strings.Contains(out.String(), tc.want) {
			t.Errorf("%s: status %d, %s\nwant %d, %s", tc.args, status, &out, tc.status, tc.want)
		}
	}
}

func TestStatusFormats(t *testing.T) {
	t.Parallel()
	status := offline.SnapshotStatus{Hash: 0x9de5d1f, Revision: 1798346194187576, Keys: 4, Size: 20480, Version: "3.7.0"}
	for format, want := range map[string]string{
		"simple": "9de5d1f, 1798346194187576, 4, 20 kB, 3.7.0",
		"json":   `{"hash":165567775,"revision":1798346194187576,"totalKey":4,"totalSize":20480,"version":"3.7.0"}`,
		"fields": "\"Hash\" : 165567775\n\"Revision\" : 1798346194187576\n\"Keys\" : 4\n\"Size\" : 20480\n\"Version\" : 3.7.0",
		"table": `┌─────────┬──────────────────┬────────────┬────────────┬─────────┐
│  HASH   │     REVISION     │ TOTAL KEYS │ TOTAL SIZE │ VERSION │
├─────────┼──────────────────┼────────────┼────────────┼─────────┤
│ 9de5d1f │ 1798346194187576 │          4 │      20 kB │   3.7.0 │
└─────────┴──────────────────┴────────────┴────────────┴─────────┘`,
	} {
		if got := statusFormats[format](status); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", format, got, want)
		}
	}
}

package monitortest

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// To doctor a misspelled metric is 0, which is healthy. So each name and label in its source must be in a real scrape.
func TestDoctorReadsRealMetrics(t *testing.T) {
	t.Parallel()
	m := binaries.Start(t, "--backup-dir", t.TempDir(), "--backup-continuous", "--listen-dns", binaries.FreeAddr(t))
	g := binaries.StartGateway(t, m, "--auto-tls") // for the metrics of TLS
	begin(t, "POST", m.URL+"/v2/members", `{"peerURLs":["http://`+binaries.FreeAddr(t)+`"]}`, "Content-Type: application/json")
	begin(t, "POST", m.URL+"/v3/kv/put", `{"key":"aw=="}`)
	// These exist only during a transfer. TestSenderShowsRefusedSnapshot in cluster sees them.
	const transfer = `witan_snapshot_transfer_bytes{step=""}` + "\nwitan_snapshot_transfer_size_bytes 0\n"

	source := sourceOf(t, "../../../internal/doctor")
	names := regexp.MustCompile(`\b(witan|process)_\w+`).FindAllString(source, -1)
	labels := regexp.MustCompile(`labels\["(\w+)"\]`).FindAllStringSubmatch(source, -1)
	if len(names) < 40 || len(labels) < 10 {
		t.Fatalf("found only %q and %q", names, labels)
	}
	poll.UntilNil(t, func() (err error) {
		scrape := transfer + get(m.URL+"/metrics") + get(g.URL+"/metrics")
		for _, name := range names {
			if !strings.Contains(scrape, name+" ") && !strings.Contains(scrape, name+"{") {
				err = errors.Join(err, fmt.Errorf("a member has no metric %s", name))
			}
		}
		for _, label := range labels {
			if !strings.Contains(scrape, "{"+label[1]+"=") && !strings.Contains(scrape, ","+label[1]+"=") {
				err = errors.Join(err, fmt.Errorf("no metric has the label %s", label[1]))
			}
		}
		return err
	})
}

// sourceOf returns the code of a package, without its tests.
func sourceOf(t *testing.T, dir string) string {
	t.Helper()
	files, err := filepath.Glob(dir + "/*.go")
	must(t, err)
	var source strings.Builder
	for _, file := range files {
		if !strings.HasSuffix(file, "_test.go") {
			text, err := os.ReadFile(file)
			must(t, err)
			source.Write(text)
		}
	}
	return source.String()
}

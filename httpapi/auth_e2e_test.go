//go:build e2e

package httpapi_test

import (
	"os"
	"strings"
	"testing"

	"github.com/witan-kv/witan/openapi/client/witantest"
)

// TestE2EAuthAsEtcd sends the requests of testdata/auth.txt to etcd. Its statuses,
// headers and bodies must be those that TestScripts expects of witan.
func TestE2EAuthAsEtcd(t *testing.T) {
	text, err := os.ReadFile("testdata/auth.txt")
	if err != nil {
		t.Fatal(err)
	}
	common, _, _ := strings.Cut(string(text), "\n\n# From here on etcd differs.")
	etcd := &session{address: strings.TrimPrefix(witantest.StartEtcd(t).URL, "http://")}
	defer etcd.close()
	for block := range strings.SplitSeq(common, "\n\n") {
		asked, step := splitBlock(block)
		if step == nil {
			continue
		}
		answer, err := etcd.run(step)
		if err != nil {
			t.Fatalf("%s: %v", step[0], err)
		}
		if got, want := commonLines(asked+answer), commonLines(block+"\n"); got != want {
			t.Errorf("etcd:\n%s\nwitan:\n%s", got, want)
		}
	}
}

// commonLines leaves out the headers that only one of the two servers sends.
func commonLines(answer string) string {
	var kept strings.Builder
	for line := range strings.Lines(answer) {
		if !strings.HasPrefix(line, "Access-Control-") && !strings.HasPrefix(line, "X-Request-Id") {
			kept.WriteString(line)
		}
	}
	return kept.String()
}

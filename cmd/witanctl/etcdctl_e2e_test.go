//go:build e2e

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// outcome is what one command line of testdata/etcdctl.txtar did.
type outcome struct {
	line, result string
	reason       string // why the two programs differ; empty if they must not
}

// TestE2EEtcdctl runs one script with etcdctl and then with witanctl under that
// name. The server is emptied in between, so that even the indexes are equal.
func TestE2EEtcdctl(t *testing.T) {
	m := binaries.Start(t, "--bcrypt-cost", "4", "--auth-guest", "all")
	dead := []string{"DEAD=http://" + binaries.FreeAddr(t), "MOVED=http://" + binaries.FreeAddr(t) + ",http://" + binaries.FreeAddr(t)}
	want := recordOutcomes(t, m, binaries.Program(t, "etcdctl"), dead)
	m.Kill()
	if err := os.RemoveAll(m.DataDir); err != nil {
		t.Fatal(err)
	}
	m.Restart()
	m.AwaitHealthy()
	got := recordOutcomes(t, m, linkAsEtcdctl(t), dead)
	page, err := os.ReadFile(cliPage)
	if err != nil || len(got) != len(want) {
		t.Fatalf("%d lines ran with etcdctl and %d with witanctl; %v", len(want), len(got), err)
	}
	equal := 0
	for i, w := range want {
		switch same := w.result == got[i].result; {
		case same != (w.reason == ""):
			t.Errorf("%s (expected difference: %q)\netcdctl:  %s\nwitanctl: %s", w.line, w.reason, w.result, got[i].result)
		case same:
			equal++
		case !strings.Contains(string(page), "| "+w.reason+" |"):
			t.Errorf("docs/cli.md does not list the difference %q", w.reason)
		}
	}
	t.Logf("%d command lines: %d equal, %d with a listed difference", len(want), equal, len(want)-equal)
	if equal < 150 {
		t.Error("want at least 150 equal lines")
	}
}

// linkAsEtcdctl returns the path of witanctl under that name.
func linkAsEtcdctl(t *testing.T) string {
	link := filepath.Join(t.TempDir(), "etcdctl")
	if err := os.Symlink(binaries.Binary(t, "witanctl"), link); err != nil {
		t.Fatal(err)
	}
	return link
}

func recordOutcomes(t *testing.T, m *binaries.Member, program string, vars []string) (outcomes []outcome) {
	record := func(ts *testscript.TestScript, reason string, args []string) {
		code := exitCode(ts, program, append([]string{"--timeout=1m", "--total-timeout=1m"}, args...)...)
		result := fmt.Sprintf("exit %d, stdout %q, stderr %q", code, withoutClock(ts.ReadFile("stdout")), withoutClock(warnings.ReplaceAllString(ts.ReadFile("stderr"), "")))
		outcomes = append(outcomes, outcome{strings.Join(args, " "), result, reason})
	}
	params := scriptParams()
	params.Files = []string{"testdata/etcdctl.txtar"}
	params.Setup = func(env *testscript.Env) error {
		env.Vars = append(slices.Concat(env.Vars, vars), "ETCDCTL_API=2", "URL="+m.URL, "PEER="+m.PeerURL, "PROGRAM="+program)
		return nil
	}
	params.Cmds["same"] = func(ts *testscript.TestScript, _ bool, args []string) { record(ts, "", args) }
	params.Cmds["differs"] = func(ts *testscript.TestScript, _ bool, args []string) { record(ts, args[0], args[1:]) }
	t.Run("script", func(t *testing.T) { testscript.Run(t, params) })
	return outcomes
}

var (
	warnings     = regexp.MustCompile(`(?m)^(Warning: |Hint: auth is enabled only).*\n`) // only witanctl has them
	timeFields   = regexp.MustCompile(`("expiration":")[^"]+|("ttl":9|TTL: 9)\d{3}`)
	addedID      = regexp.MustCompile(`(with ID |Removed member )\w+|\w+(\[unstarted]| is unreachable)`)
	initialPeers = regexp.MustCompile(`\w+=http[^,"]+,\w+=http[^,"]+`)
)

// withoutClock masks what depends on the time: expirations, the last digits of
// TTLs, and the id of an added member, which also decides the order of members.
func withoutClock(out string) string {
	sorted := func(s, separator string) string {
		return strings.Join(slices.Sorted(strings.SplitSeq(s, separator)), separator)
	}
	out = addedID.ReplaceAllString(timeFields.ReplaceAllString(out, "$1$2"), "$1$2")
	if strings.Contains(out, "[unstarted]") || strings.Contains(out, "is unreachable") {
		out = sorted(out, "\n")
	}
	return initialPeers.ReplaceAllStringFunc(out, func(s string) string { return sorted(s, ",") })
}

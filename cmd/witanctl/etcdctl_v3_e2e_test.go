//go:build e2e

package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// v3Outcome is what one command line of testdata/etcdctl_v3.txtar did.
type v3Outcome struct {
	line, stdout, stderr string
	code                 int
	relation, reason     string // the command of the script, and the row of docs/cli.md that explains it
}

// TestE2EEtcdctlV3 runs one script with etcdctl and then with witanctl under that name. The server
// is emptied in between, so that revisions and the ids of member and cluster are equal.
func TestE2EEtcdctlV3(t *testing.T) {
	m := binaries.Start(t, "--bcrypt-cost", "4")
	want := recordV3(t, m, binaries.Program(t, "etcdctl"))
	m.Kill()
	if err := os.RemoveAll(m.DataDir); err != nil {
		t.Fatal(err)
	}
	m.Restart()
	m.AwaitHealthy()
	got := recordV3(t, m, linkAsEtcdctl(t))
	page, err := os.ReadFile(cliPage)
	if err != nil || len(got) != len(want) {
		t.Fatalf("%d lines ran with etcdctl and %d with witanctl; %v", len(want), len(got), err)
	}
	counts := map[string]int{}
	for i, w := range want {
		counts[w.relation]++
		if g := got[i]; !related(w, g) {
			t.Errorf("%s %s\netcdctl:  exit %d, %q, stderr %q\nwitanctl: exit %d, %q, stderr %q", w.relation, w.line, w.code, w.stdout, w.stderr, g.code, g.stdout, g.stderr)
		}
		if w.reason != "" && !strings.Contains(string(page), "| "+w.reason+" |") {
			t.Errorf("docs/cli.md does not list the difference %q", w.reason)
		}
	}
	t.Logf("%d command lines: %v", len(want), counts)
}

var (
	measured = regexp.MustCompile(`[ -]*\d[\d.]*( ?[kMG]?B|[mµ]?s)?|-+| +`)
	unsteady = regexp.MustCompile(`("raft_term":|"RaftTerm" : )\d+|(remaining\(|"ttl":|"TTL" : )[89]\d{3}`)
)

// related reports whether two outcomes are as the script says:
//
//	same ARG...             equal exit code and standard output
//	alike ARG...            the same but for sizes, times and the widths that they need
//	extends REASON ARG...   alike, but witanctl adds lines, or text at their ends
//	differs REASON ARG...   not the same
func related(want, got v3Outcome) bool {
	same := want.code == got.code && want.stdout == got.stdout
	switch want.relation {
	case "same":
		return same
	case "differs":
		return !same
	}
	missing, lines := strings.Fields(measured.ReplaceAllString(want.stdout, "#")), strings.Fields(measured.ReplaceAllString(got.stdout, "#"))
	if want.relation == "alike" {
		return want.code == got.code && slices.Equal(missing, lines)
	}
	for _, line := range lines {
		if len(missing) > 0 && strings.HasPrefix(line, strings.TrimSuffix(missing[0], "}")) {
			missing = missing[1:]
		}
	}
	return want.code == got.code && len(missing) == 0
}

// recordV3 runs the script. The first argument of a line may set a variable. It has one more command:
//
//	random NAME REGEXP   capture for an id that the server has drawn, which is then masked
func recordV3(t *testing.T, m *binaries.Member, program string) (outcomes []v3Outcome) {
	params := scriptParams()
	params.Files = []string{"testdata/etcdctl_v3.txtar"}
	params.Setup = func(env *testscript.Env) error {
		env.Vars = append(env.Vars, "ETCDCTL_API=3", "ETCDCTL_ENDPOINTS="+strings.TrimPrefix(m.URL, "http://"),
			"ETCDCTL_DIAL_TIMEOUT=1m", "ETCDCTL_COMMAND_TIMEOUT=1m", "GORACE=atexit_sleep_ms=0", "PROGRAM="+program, "PEER=http://"+binaries.FreeAddr(t))
		return nil
	}
	for relation, reasons := range map[string]int{"same": 0, "alike": 0, "extends": 1, "differs": 1} {
		params.Cmds[relation] = func(ts *testscript.TestScript, _ bool, args []string) {
			o := v3Outcome{relation: relation, reason: strings.Join(args[:reasons], ""), line: strings.Join(args[reasons:], " ")}
			if args = args[reasons:]; strings.HasPrefix(args[0], "ETCDCTL_") {
				o.code = exitCode(ts, "env", slices.Insert(args, 1, program)...)
			} else {
				o.code = exitCode(ts, program, args...)
			}
			o.stdout, o.stderr = strings.ReplaceAll(ts.ReadFile("stdout"), ts.Getenv("PEER"), "PEER"), ts.ReadFile("stderr")
			if slices.Contains(args, "protobuf") && o.code == 0 {
				term := 1 + int(o.stdout[1]) // the last byte of the header, which comes first
				o.stdout = o.stdout[:term] + o.stdout[term+1:]
			}
			outcomes = append(outcomes, o)
		}
	}
	var ids []string
	params.Cmds["random"] = func(ts *testscript.TestScript, _ bool, args []string) {
		scriptCapture(ts, false, args)
		id := strings.TrimLeft(ts.Getenv(args[0]), "0")
		if number, err := strconv.ParseUint(id, 16, 64); err == nil {
			ids = append(ids, fmt.Sprint(number))
		}
		ids = append(ids, id)
	}
	t.Run("script", func(t *testing.T) { testscript.Run(t, params) })
	drawn := regexp.MustCompile("[ 0]*(" + strings.Join(ids, "|") + ")")
	for i, o := range outcomes {
		outcomes[i].stdout = inOrder(unsteady.ReplaceAllString(drawn.ReplaceAllString(o.stdout, "<id>"), "$1$2"))
	}
	return outcomes
}

// inOrder sorts members, whose order follows from their ids.
func inOrder(out string) string {
	sorted := func(s, separator string) string {
		return strings.Join(slices.Sorted(strings.SplitSeq(s, separator)), separator)
	}
	if strings.Contains(out, "unstarted") {
		return sorted(out, "\n")
	}
	return regexp.MustCompile(`\w+=[^,"]+,\w+=[^,"]+`).ReplaceAllStringFunc(out, func(s string) string { return sorted(s, ",") })
}

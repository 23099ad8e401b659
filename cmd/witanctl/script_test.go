package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the expected output in the scripts")

// TestMain puts this test binary on PATH as witanctl.
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"witanctl": func() {
		useTestNameServer()
		main()
	}})
}

func TestScripts(t *testing.T) { runScripts(t, "script/*", "--groups", "4") }

func TestV3Scripts(t *testing.T) { runScripts(t, "v3/*", "--bcrypt-cost", "4") }

// TestV3TreeScripts runs the commands for many keys on those of v3.
func TestV3TreeScripts(t *testing.T) { runScripts(t, "v3trees/*", "--max-txn-ops", "8") }

func TestRemovingEverything(t *testing.T) { runScripts(t, "everything") }

func TestDrain(t *testing.T) { runScripts(t, "drain") }

func TestServiceState(t *testing.T) { runScripts(t, "servicestate") }

func TestRestore(t *testing.T) { runScripts(t, "restore", "--snapshot-format", "etcd") }

func TestUsers(t *testing.T) { runScripts(t, "users", "--bcrypt-cost", "4") }

func TestAccounts(t *testing.T) { runScripts(t, "accounts/*", "--bcrypt-cost", "4") }

func TestDeployerRoles(t *testing.T) { runScripts(t, "deployer", "--bcrypt-cost", "4") }

func TestUnprotectedV2(t *testing.T) {
	runScripts(t, "unprotectedv2", "--bcrypt-cost", "4", "--unprotected-api", "v2")
}

func TestUnprotectedV3(t *testing.T) {
	runScripts(t, "unprotected", "--bcrypt-cost", "4", "--unprotected-api", "v3")
}

func TestOpenGuest(t *testing.T) {
	runScripts(t, "openguest", "--bcrypt-cost", "4", "--auth-guest", "all")
}

func TestPasswordRotation(t *testing.T) { runScripts(t, "rotation", "--bcrypt-cost", "4") }

func TestV3Users(t *testing.T) { runScripts(t, "v3users", "--bcrypt-cost", "4") }

// runScripts runs the scripts in testdata that match a pattern. They run in parallel and in any order, so each
// gets a new member with these flags, whose audit log is the file audit. $DEAD and $DEAD_PEER are addresses at which
// nothing listens, and $WITAN and $WITANCTL are the real binaries.
func runScripts(t *testing.T, pattern string, flags ...string) {
	t.Parallel()
	witan := binaries.Binary(t, "witan") // skips or fails once, not in each script
	witanctl := binaries.Binary(t, "witanctl")
	params := scriptParams()
	params.Files, _ = filepath.Glob("testdata/" + pattern + ".txtar") // testscript fails without files
	params.Setup = func(env *testscript.Env) error {
		script := env.T().(testing.TB)
		m := binaries.Start(script, append([]string{"--audit-log", filepath.Join(env.WorkDir, "audit")}, flags...)...)
		env.Vars = append(env.Vars, testEnv(m.URL)...)
		env.Setenv("WITANCTL", witanctl)
		env.Setenv("WITAN", witan)
		env.Setenv("DEAD", binaries.FreeAddr(script))
		env.Setenv("DEAD_PEER", binaries.FreeAddr(script))
		return nil
	}
	testscript.Run(t, params)
}

// testEnv points witanctl at endpoints, with time-outs for a busy machine.
func testEnv(endpoints ...string) []string {
	return []string{
		"WITANCTL_ENDPOINTS=" + strings.Join(endpoints, ","), "WITANCTL_TIMEOUT=1m", "WITANCTL_TOTAL_TIMEOUT=1m",
		"GORACE=atexit_sleep_ms=0",
	}
}

// scriptParams adds these commands to those of testscript:
//
//	exits CODE PROGRAM ARG...   like exec, and requires the exit code
//	capture NAME REGEXP         sets $NAME to the first group of a match in stdout
//	await REGEXP FILE           waits until the file matches
//	eventually PROGRAM ARG...   repeats a program until it succeeds
//	newkey FILE NAME            writes a private key of age to the file, and sets $NAME to its public key
func scriptParams(endpoints ...string) testscript.Params {
	return testscript.Params{
		UpdateScripts: *rewrite,
		Setup: func(env *testscript.Env) error {
			env.Vars = append(env.Vars, testEnv(endpoints...)...)
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits": scriptExits, "capture": scriptCapture, "await": scriptAwait, "eventually": scriptEventually,
			"newkey": scriptNewKey,
		},
	}
}

func scriptNewKey(ts *testscript.TestScript, _ bool, args []string) {
	id, err := age.GenerateX25519Identity()
	ts.Check(err)
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(id.String()), 0o600))
	ts.Setenv(args[1], id.Recipient().String())
}

func scriptExits(ts *testscript.TestScript, _ bool, args []string) {
	if code := exitCode(ts, args[1], args[2:]...); strconv.Itoa(code) != args[0] {
		ts.Fatalf("exit code %d, want %s", code, args[0])
	}
}

func exitCode(ts *testscript.TestScript, program string, args ...string) int {
	err := ts.Exec(program, args...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode()
	}
	ts.Check(err)
	return 0
}

func scriptCapture(ts *testscript.TestScript, _ bool, args []string) {
	match := regexp.MustCompile("(?m)" + args[1]).FindStringSubmatch(ts.ReadFile("stdout"))
	if match == nil {
		ts.Fatalf("no match for %#q in stdout", args[1])
	}
	ts.Setenv(args[0], match[1])
}

func scriptAwait(ts *testscript.TestScript, _ bool, args []string) {
	pattern := regexp.MustCompile("(?m)" + args[0])
	ts.Check(poll.For(poll.Limit, func() error {
		if content, _ := os.ReadFile(ts.MkAbs(args[1])); !pattern.Match(content) {
			return fmt.Errorf("no match for %#q in %s:\n%s", args[0], args[1], content)
		}
		return nil
	}))
}

func scriptEventually(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(poll.For(poll.Limit, func() error { return ts.Exec(args[0], args[1:]...) }))
}

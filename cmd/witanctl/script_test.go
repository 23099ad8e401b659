package main

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/openapi/client/witantest"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the expected output in the scripts")

// TestMain puts this test binary on PATH as witanctl.
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"witanctl": main})
}

// TestScripts runs testdata/script in parallel against one member with four
// groups. Each script keeps to top-level directories of its own.
func TestScripts(t *testing.T) {
	t.Parallel()
	params := scriptParams(witantest.Start(t, "--groups", "4").URL)
	params.Dir = "testdata/script"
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
func scriptParams(endpoints ...string) testscript.Params {
	return testscript.Params{
		UpdateScripts: *rewrite,
		Setup: func(env *testscript.Env) error {
			env.Vars = append(env.Vars, testEnv(endpoints...)...)
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"exits": scriptExits, "capture": scriptCapture, "await": scriptAwait},
	}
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
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		content, _ := os.ReadFile(ts.MkAbs(args[1]))
		if pattern.Match(content) {
			return
		}
		if time.Now().After(deadline) {
			ts.Fatalf("no match for %#q in %s:\n%s", args[0], args[1], content)
		}
	}
}

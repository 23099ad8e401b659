//go:build e2e

package releasetest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

// TestE2EUsersScripts runs the scripts in testdata/commands/RELEASE, which users could have written for that release.
// Each runs with the release's own programs, which proves that it worked, and with this build's.
func TestE2EUsersScripts(t *testing.T) {
	t.Parallel()
	for _, r := range releases(t, "witanctl") {
		dir := filepath.Join("testdata", "commands", r.name)
		if _, err := os.Stat(dir); err != nil {
			continue
		}
		t.Run(r.name+"/released", func(t *testing.T) {
			t.Parallel()
			bin := r.build(t)
			runUsersScripts(t, dir, filepath.Join(bin, "witan"), filepath.Join(bin, "witanctl"))
		})
		t.Run(r.name+"/current", func(t *testing.T) {
			t.Parallel()
			runUsersScripts(t, dir, binaries.Binary(t, "witan"), binaries.Binary(t, "witanctl"))
		})
	}
}

// runUsersScripts gives each script a new member, witanctl under both of its names, and these commands:
//
//	capture NAME REGEXP    sets $NAME to the first group of a match in stdout
//	await REGEXP FILE      waits until the file matches
func runUsersScripts(t *testing.T, dir, witan, witanctl string) {
	bin := t.TempDir()
	for _, name := range []string{"witanctl", "etcdctl"} {
		must(t, os.Symlink(witanctl, filepath.Join(bin, name)))
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.txtar"))
	must(t, err)
	for _, file := range files {
		m := newMember(t, witan, 1, "--bcrypt-cost", "4")
		start(t, m)
		testscript.Run(t, testscript.Params{
			Files: []string{file},
			Setup: func(env *testscript.Env) error {
				env.Setenv("PATH", bin+string(os.PathListSeparator)+env.Getenv("PATH"))
				env.Setenv("XDG_STATE_HOME", env.WorkDir)
				env.Vars = append(env.Vars, "WITANCTL_ENDPOINTS="+m.Client, "WITANCTL_NO_SYNC=true", "WITANCTL_TIMEOUT=1m", "WITANCTL_TOTAL_TIMEOUT=1m")
				return nil
			},
			Cmds: map[string]func(*testscript.TestScript, bool, []string){"capture": captureInStdout, "await": awaitInFile},
		})
	}
}

func captureInStdout(ts *testscript.TestScript, _ bool, args []string) {
	match := regexp.MustCompile(args[1]).FindStringSubmatch(ts.ReadFile("stdout"))
	if match == nil {
		ts.Fatalf("no match for %#q in stdout", args[1])
	}
	ts.Setenv(args[0], match[1])
}

func awaitInFile(ts *testscript.TestScript, _ bool, args []string) {
	pattern := regexp.MustCompile(args[0])
	ts.Check(poll.For(poll.Limit, func() error {
		content, _ := os.ReadFile(ts.MkAbs(args[1])) // it may not exist yet
		if !pattern.Match(content) {
			return fmt.Errorf("no match for %#q in %s:\n%s", args[0], args[1], content)
		}
		return nil
	}))
}

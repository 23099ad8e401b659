package mirror_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/mirror"
	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/openapi/client"
)

// server is a client of one side that fails the test on errors.
type server struct {
	*client.Client
	t   *testing.T
	url string
}

func connect(t *testing.T, m *binaries.Member) server {
	t.Helper()
	c, err := client.New(client.Config{Endpoints: []string{m.URL}, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	return server{c, t, m.URL}
}

func (s server) set(key, value string, o *client.SetOptions) {
	s.t.Helper()
	if _, err := s.Set(s.t.Context(), key, value, o); err != nil {
		s.t.Error(err)
	}
}

func (s server) remove(key string) {
	s.t.Helper()
	if _, err := s.Delete(s.t.Context(), key, &client.DeleteOptions{Recursive: true}); err != nil {
		s.t.Error(err)
	}
}

// tree describes all nodes below dir, with TTLs in hours.
func (s server) tree(dir string) map[string]string {
	nodes := map[string]string{}
	for n, err := range s.List(s.t.Context(), dir, &client.GetOptions{Recursive: true, Hidden: true}) {
		if err != nil {
			return nil
		}
		nodes[strings.TrimPrefix(n.Key, dir)] = fmt.Sprintf("%q dir=%t ttl=%dh", n.Value, n.Dir, (n.TTL+1800)/3600)
	}
	return nodes
}

// output is what a running command has printed.
type output struct{ *os.File }

func newOutput(t *testing.T) output {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		t.Log("\n", output{f})
		_ = f.Close()
	})
	return output{f}
}

func (o output) String() string {
	text, _ := os.ReadFile(o.Name())
	return string(text)
}

func (o output) await(t *testing.T, text string) {
	t.Helper()
	binaries.Eventually(t, "the command prints "+text, func() bool { return strings.Contains(o.String(), text) })
}

// pair is the two sides of a copy.
type pair struct {
	t        *testing.T
	from, to server
}

func execute(ctx context.Context, out output, line string) int {
	app := &cli.App{Stdout: out, Stderr: out}
	root := &cobra.Command{Use: "witanctl"}
	app.BindFlags(root.PersistentFlags())
	root.AddCommand(mirror.Commands(app)...)
	group := &cobra.Command{Use: "v3"}
	root.AddCommand(group)
	app.AddV3(root, group)
	return app.Run(ctx, root, append(strings.Fields(line), "--timeout", "1m"))
}

func (p pair) execute(ctx context.Context, out output, line string) int {
	return execute(ctx, out, line+" --from "+p.from.url+" --to "+p.to.url)
}

// run checks the exit code of a command, and that it prints text.
func (p pair) run(line string, code int, text string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Minute)
	defer cancel()
	out := newOutput(p.t)
	if got := p.execute(ctx, out, line); got != code || !strings.Contains(out.String(), text) {
		p.t.Fatalf("%s: exit code %d, want %d and %q in:\n%s", line, got, code, text, out)
	}
}

// start runs a command until stop, which returns its exit code.
func (p pair) start(line string) (out output, stop func() int) {
	ctx, cancel := context.WithCancel(p.t.Context())
	out, code := newOutput(p.t), make(chan int)
	go func() { code <- p.execute(ctx, out, line) }()
	stop = sync.OnceValue(func() int { cancel(); return <-code })
	p.t.Cleanup(func() { stop() })
	return out, stop
}

func (p pair) awaitEqual(dir string) {
	p.t.Helper()
	binaries.Eventually(p.t, dir+" is equal", func() bool { return cmp.Equal(p.from.tree(dir), p.to.tree(dir)) })
}

// shortHistory is the --event-history of a witan that is the source.
const shortHistory = 50

func TestMirror(t *testing.T) {
	from, to := binaries.Start(t, "--event-history", fmt.Sprint(shortHistory)), binaries.Start(t, "--groups", "4")
	for name, test := range map[string]func(pair){
		"once": testOnce, "follow": testFollow, "refresh": testRefresh, "hidden and binary": testHiddenAndBinary, "resume": testResume,
		"after the switch": testAfterSwitch,
	} {
		t.Run(name, func(t *testing.T) { test(pair{t, connect(t, from), connect(t, to)}) })
	}
}

func testOnce(p pair) {
	p.from.set("/once/a b?#%", "1", nil)
	p.from.set("/once/dir/x", "", nil)
	p.from.set("/once/empty", "", &client.SetOptions{Dir: true, TTL: 2 * time.Hour})
	p.from.set("/once/ttl", "1", &client.SetOptions{TTL: time.Hour})
	p.from.set("/once/value", "1", nil)
	for _, key := range []string{"a b?#%", "dir", "old/x", "value/x"} {
		p.to.set("/copy/"+key, "0", nil)
	}
	p.to.set("/copy/ttl", "1", nil)

	const keys = " /once --to-prefix /copy"
	p.run("mirror"+keys, 1, "--overwrite allows it")
	p.run("mirror /typo --to-prefix /copy --overwrite", 1, `has no "/typo"`)
	pair{p.t, p.from, p.from}.run("mirror /once --to-prefix /once/again", 1, "overlap")
	p.run("mirror --verify"+keys, 1, "value\t/copy/a b?#%\ntype\t/copy/dir\nmissing\t/copy/dir/x\nmissing\t/copy/empty\n"+
		"extra\t/copy/old\nextra\t/copy/old/x\nttl\t/copy/ttl\ntype\t/copy/value\nextra\t/copy/value/x\n")
	p.run("migrate --overwrite"+keys, 0, "Safe to switch")
	if diff := cmp.Diff(p.from.tree("/once"), p.to.tree("/copy")); diff != "" {
		p.t.Error(diff)
	}
	p.run("mirror --verify -o json"+keys, 0, `"differences":[]`)
	p.from.set("/once/00000000009000000000", "job", nil)
	p.run("migrate"+keys, 0, "Lost: New in-order keys will sort before")
	p.run("migrate --follow --until-quiet 1ms"+keys, 1, "--accept revisions allows that")
	p.run("migrate --follow --until-quiet 1ms --accept revisions"+keys, 0, "Safe to switch")
}

func testFollow(p pair) {
	p.from.set("/follow/in/dir/a", "1", nil)
	out, stop := p.start("mirror --follow /follow/in")
	out.await(p.t, "Copied")
	p.from.set("/follow/in/dir", "", &client.SetOptions{Dir: true, TTL: time.Hour, PrevExist: new(true)})
	p.from.set("/follow/in/dir/a", "2", &client.SetOptions{PrevValue: "1"})
	p.from.set("/follow/i/x", "1", nil)
	p.from.remove("/follow/i")
	p.from.set("/follow/in/b", "1", nil)
	p.awaitEqual("/follow")

	p.to.set("/follow/in/c/blocks", "1", nil)
	p.from.set("/follow/in/c", "1", nil)
	p.awaitEqual("/follow")
	p.from.remove("/follow")
	p.awaitEqual("/follow/in")
	if code := stop(); code != 0 {
		p.t.Errorf("exit code %d", code)
	}
}

// testRefresh extends a TTL without an event. If the key expires first, it tries a longer one.
func testRefresh(p pair) {
	p.from.set("/refresh/first", "1", nil)
	out, _ := p.start("mirror --follow /refresh")
	out.await(p.t, "Copied")
	var ttl time.Duration
	binaries.Eventually(p.t, "the key is refreshed", func() bool {
		ttl += time.Second
		p.from.set("/refresh/lock", "me", &client.SetOptions{TTL: ttl})
		_, err := p.from.Set(p.t.Context(), "/refresh/lock", "", &client.SetOptions{TTL: time.Hour, Refresh: true, PrevExist: new(true)})
		return err == nil
	})
	p.awaitEqual("/refresh")
}

func testHiddenAndBinary(p pair) {
	p.from.set("/hidden/_listed", "\xff\x00", nil)
	out, _ := p.start("mirror --follow /hidden")
	out.await(p.t, "Copied")
	p.from.set("/hidden/_watched/x", "\xfe", nil)
	p.awaitEqual("/hidden")
}

func testAfterSwitch(p pair) {
	state := " /switch --state-file " + filepath.Join(p.t.TempDir(), "state")
	p.from.set("/switch/a", "old", nil)
	p.run("mirror"+state, 0, "Copied")
	p.from.set("/switch/job", "1", nil)
	p.run("migrate"+state, 0, "Safe to switch")
	p.run("migrate"+state, 0, "Safe to switch") // it changes nothing

	for name, write := range map[string]func(){
		"a":   func() { p.to.set("/switch/a", "new", nil) },
		"new": func() { p.to.set("/switch/new", "1", nil) },
		"job": func() { p.to.remove("/switch/job") },
	} {
		write()
		before := p.to.tree("/switch")
		p.run("migrate"+state, 1, `would revert their writes, such as "/switch/`+name+`"`)
		p.run("mirror"+state, 1, "--overwrite allows the copy")
		if diff := cmp.Diff(before, p.to.tree("/switch")); diff != "" {
			p.t.Error(diff)
		}
		p.run("migrate --overwrite"+state, 0, "Safe to switch")
	}
}

func testResume(p pair) {
	const line = "migrate /resume --follow --until-quiet 1ms --state-key /_state"
	p.from.set("/resume/a", "1", nil)
	p.from.set("/resume/b", "1", nil)
	p.run(line, 0, "Copied")
	p.run("mirror /other --state-key /_state", 1, "not the state of this copy")
	p.to.set("/_later", `{"format":4}`, nil)
	p.run("mirror /resume --state-key /_later", 1, "format 4 is unknown")

	// As after a crash between a write and the saving of the state.
	p.from.set("/resume/c", "1", nil)
	p.to.set("/resume/c", "1", nil)
	p.from.remove("/resume/a")
	p.run(line, 0, "Resumed")
	p.awaitEqual("/resume")
	for e, err := range p.to.History(p.t.Context(), "/resume/c") {
		if err != nil || e.PrevNode != nil {
			p.t.Errorf("written twice: %v, %v", e, err)
		}
	}

	p.from.remove("/resume/b")
	for range shortHistory + 1 {
		p.from.set("/elsewhere", "1", nil)
	}
	p.run(line, 1, `would revert their writes, such as "/resume/b"`)
	p.run(line+" --overwrite", 0, "Comparing both sides again")
	p.awaitEqual("/resume")

	p.to.set("/resume/switched", "1", nil)
	out, stop := p.start(line)
	out.await(p.t, "Not safe to switch")
	if code := stop(); code != cli.ExitInterrupted || p.to.tree("/resume")["/switched"] == "" {
		p.t.Errorf("exit code %d, destination %v", code, p.to.tree("/resume"))
	}
}

package main

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/agedtest"
	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// example is a command in a document, with its expected output.
type example struct{ command, want string }

// TestReadme types the examples of README.md into one shell, beside an aged and busy member, and then the
// session of the settings guide. In what they should print, "…" stands for anything on the line.
func TestReadme(t *testing.T) {
	t.Parallel()
	binaries.Program(t, "curl")
	binaries.Program(t, "jq")
	all := examples(t, "../../README.md")
	if len(all) < 5 {
		t.Fatalf("found only %d examples", len(all))
	}
	all = append(all, example{command: "url=$W; witanctl set /production/shop/db/host db1", want: "db1"})
	all = append(all, examples(t, "../../docs/settings.md")...)
	p := startProcess(t, t.TempDir(), "--event-history", strconv.Itoa(agedtest.EventHistory))
	agedtest.Start(t, agedtest.Options{URLs: []string{p.url}})
	real := strings.NewReplacer("http://127.0.0.1:2379", p.url, "date +%T", "date +%FT%T%:z") // the test may run at midnight
	typeIntoShell(t, all, real.Replace, []string{pathWithWitanctl(t), "WITANCTL_ENDPOINTS=" + p.url})
}

// TestKeysPage types the examples of the page on keys into one shell, beside a new member.
func TestKeysPage(t *testing.T) {
	t.Parallel()
	binaries.Program(t, "curl")
	all := examples(t, "../../docs/keys.md")
	if len(all) < 20 {
		t.Fatalf("found only %d examples", len(all))
	}
	p := startProcess(t, t.TempDir())
	typeIntoShell(t, all, strings.NewReplacer().Replace, []string{"W=" + p.url})
}

// TestAPIPage runs the examples of the OpenAPI document, in order, against a new member.
func TestAPIPage(t *testing.T) { runCurlPage(t, "../../docs/api.md", 15) }

// TestCoordinationPage does the same for the page about locks and queues.
func TestCoordinationPage(t *testing.T) { runCurlPage(t, "../../docs/coordination.md", 2) }

func TestQueuesPage(t *testing.T) { runCurlPage(t, "../../docs/queues.md", 5) }

func TestPubSubPage(t *testing.T) { runCurlPage(t, "../../docs/pubsub.md", 2) }

func TestServicesPage(t *testing.T) { runCurlPage(t, "../../docs/services.md", 2) }

// TestV3Page does the same for the page about the v3 API.
func TestV3Page(t *testing.T) { runCurlPage(t, "../../docs/v3.md", 15) }

func runCurlPage(t *testing.T, page string, atLeast int) {
	t.Parallel()
	const shown, shownPeer = "http://127.0.0.1:2379", "http://127.0.0.1:2380"
	p := startProcess(t, t.TempDir(), "--initial-advertise-peer-urls", shownPeer)
	all := examples(t, page)
	if len(all) < atLeast {
		t.Fatalf("found only %d examples", len(all))
	}
	real := strings.NewReplacer(shown, p.url)
	for _, e := range all {
		runExample(t, e, real)
	}
}

// runExample runs an example after it has replaced the URLs in it.
func runExample(t *testing.T, e example, real *strings.Replacer) {
	t.Helper()
	binaries.Program(t, "curl")
	command := real.Replace(e.command) + " --silent --show-error --max-time 30"
	out, err := exec.CommandContext(t.Context(), "sh", "-c", command).Output()
	if err != nil {
		t.Fatalf("%s: %v", e.command, err)
	}
	if got := strings.TrimRight(string(out), "\n"); !matches(e.want, got) {
		t.Errorf("%s\n got %s\nwant %s", e.command, got, e.want)
	}
}

// examples reads the "console" blocks of a Markdown file: lines that start
// with "$ " are commands, those up to the next command their output.
func examples(t *testing.T, path string) []example {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return parseExamples(string(b))
}

func parseExamples(markdown string) []example {
	var all []example
	inside := false
	for line := range strings.SplitSeq(markdown, "\n") {
		command, isCommand := strings.CutPrefix(line, "$ ")
		switch {
		case strings.HasPrefix(line, "```"):
			inside = line == "```console"
		case inside && isCommand:
			all = append(all, example{command: command})
		case inside && len(all) > 0:
			last := &all[len(all)-1]
			last.want = strings.TrimPrefix(last.want+"\n"+line, "\n")
		}
	}
	return all
}

// matches reports whether got is want, where "…" in want is anything but a newline.
func matches(want, got string) bool {
	pattern := strings.ReplaceAll(regexp.QuoteMeta(want), "…", ".*")
	return regexp.MustCompile("^" + pattern + "$").MatchString(got)
}

func TestMatches(t *testing.T) {
	for _, tt := range []struct {
		want, got string
		ok        bool
	}{
		{"a…c", "abc", true},
		{"a…c", "abd", false},
		{"a…", "a\nb", false},
		{"[a]", "a", false},
		{"a", "ab", false},
	} {
		if matches(tt.want, tt.got) != tt.ok {
			t.Errorf("matches(%q, %q) is not %v", tt.want, tt.got, tt.ok)
		}
	}
}

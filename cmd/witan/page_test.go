package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

// TestConfigurationPage runs the examples of docs/configuration.md.
func TestConfigurationPage(t *testing.T) {
	runTranscript(t, examples(t, "../../docs/configuration.md"), names{strings.NewReplacer(), strings.NewReplacer()})
}

// TestFailedStarts runs testdata/startup.md against a cluster of three, one of which has lost its
// data.
func TestFailedStarts(t *testing.T) {
	runTranscript(t, examples(t, "testdata/startup.md"), shownCluster(t))
}

// runTranscript runs commands in one directory. See matchesLines for "…" in the expected output.
func runTranscript(t *testing.T, all []example, shown names) {
	t.Helper()
	if len(all) == 0 {
		t.Fatal("found no examples")
	}
	dir := t.TempDir()
	for _, e := range all {
		ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
		cmd := exec.CommandContext(ctx, "sh", "-c", shown.real.Replace(e.command))
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		cancel()
		if err != nil && !errors.As(err, new(*exec.ExitError)) {
			t.Fatalf("%s: %v", e.command, err)
		}
		got := strings.TrimRight(shown.page.Replace(string(out)), "\n")
		if !matchesLines(e.want, got) {
			t.Errorf("%s\n got %s\nwant %s", e.command, got, e.want)
		}
		if status := cmd.ProcessState.ExitCode(); status != shownStatus(e.want) {
			t.Errorf("%s: status %d, want %d", e.command, status, shownStatus(e.want))
		}
	}
}

// shownStatus returns the exit status that belongs to the output shown on a page.
func shownStatus(out string) int {
	if strings.Contains(out, "\nusage: ") {
		return exitUsage
	}
	for line := range strings.Lines(out) {
		isFault := strings.HasPrefix(line, "witan: ") && !strings.HasPrefix(line, "witan: warning: ")
		if isFault || strings.Contains(line, "witan stops") {
			return exitFailed
		}
	}
	return exitOK
}

// matchesLines is matches, where a line "…" in want is any number of lines.
func matchesLines(want, got string) bool {
	pattern := regexp.QuoteMeta("\n" + want + "\n")
	pattern = strings.ReplaceAll(pattern, "\n…\n", "\n(?:.*\n)*")
	pattern = strings.ReplaceAll(pattern, "…", ".*")
	return regexp.MustCompile("^" + pattern + "$").MatchString("\n" + got + "\n")
}

func TestMatchesLines(t *testing.T) {
	for _, tt := range []struct {
		want, got string
		ok        bool
	}{
		{"a", "a", true},
		{"", "", true},
		{"a", "a\nb", false},
		{"…\nb", "b", true},
		{"…\nb", "a\na\nb", true},
		{"…\nb", "a\nc", false},
		{"a\n…\nd", "a\nb\nc\nd", true},
		{"a\n…", "a\nb", true},
		{"a…\nc", "ab\nc", true},
		{"a…c", "a\nc", false},
	} {
		if matchesLines(tt.want, tt.got) != tt.ok {
			t.Errorf("matchesLines(%q, %q) is not %v", tt.want, tt.got, tt.ok)
		}
	}
}

// names translates between the URLs of the page and those of this test.
type names struct{ real, page *strings.Replacer }

// shownCluster starts the cluster of the page and stops infra3.
func shownCluster(t *testing.T) names {
	t.Helper()
	var real, page []string
	peers := make([]string, 3)
	for i, shown := range []string{"http://127.0.0.1:2380", "http://127.0.0.1:2382", "http://127.0.0.1:2384", "http://127.0.0.1:2386"} {
		u := freeURL(t)
		real, page = append(real, shown, u), append(page, u, shown)
		if i < len(peers) {
			peers[i] = u
		}
	}
	initial := "infra1=" + peers[0] + ",infra2=" + peers[1] + ",infra3=" + peers[2]
	members := make([]*process, len(peers))
	for i, u := range peers {
		members[i] = launchMember(t, t.TempDir(), "--name", []string{"infra1", "infra2", "infra3"}[i], "--initial-cluster", initial,
			"--listen-peer-urls", u, "--initial-advertise-peer-urls", u)
	}
	for _, p := range members {
		p.await(t)
	}
	members[2].Stop(t, syscall.SIGTERM)
	const client = "http://127.0.0.1:2379"
	real, page = append(real, client, members[0].url), append(page, members[0].url, client)
	// Only URLs are replaced. Bare addresses in socket errors stay as they are.
	return names{strings.NewReplacer(real...), strings.NewReplacer(page...)}
}

// keylessSection returns a section of docs/without-key.md, and its first "sh" block.
func keylessSection(t *testing.T, heading string) (text, script string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/without-key.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ = strings.Cut(string(page), "# "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n#")
	_, script, _ = strings.Cut(text, "```sh\n")
	script, _, _ = strings.Cut(script, "```")
	if script == "" || len(parseExamples(text)) == 0 {
		t.Fatalf("%q lacks a script or examples", heading)
	}
	return text, script
}

// TestDiscoveryPage follows "Discovery" in docs/without-key.md, with other ports.
func TestDiscoveryPage(t *testing.T) {
	const shown = "http://127.0.0.1:2379"
	text, script := keylessSection(t, "Discovery")
	service := startProcess(t, t.TempDir())
	runExample(t, parseExamples(text)[0], strings.NewReplacer(shown, service.url))
	var members []*process
	for _, name := range []string{"infra1", "infra2", "infra3"} {
		own := strings.NewReplacer(shown, service.url, "infra1", name, "http://127.0.0.1:12379", freeURL(t), "http://127.0.0.1:12380", freeURL(t))
		cmd := exec.Command("sh", "-c", "exec "+own.Replace(script))
		cmd.Dir = t.TempDir()
		members = append(members, launchCommand(t, cmd))
	}
	for _, m := range members {
		m.await(t)
	}
	put(t, members[0].url, "/message", "hello")
	if _, body := get(t, members[2].url+"/v2/keys/message?quorum=true"); !strings.Contains(body, "hello") {
		t.Errorf("the members are not one cluster: %s", body)
	}
}

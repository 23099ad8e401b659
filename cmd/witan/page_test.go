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

// TestDiscoveryPage does what docs/discovery.md says, with other ports.
func TestDiscoveryPage(t *testing.T) {
	const page = "../../docs/discovery.md"
	service := startProcess(t, t.TempDir())
	ports := []string{"http://127.0.0.1:2379", service.url}
	for _, shown := range []string{"12379", "12380", "22379", "22380", "32379", "32380"} {
		ports = append(ports, "http://127.0.0.1:"+shown, freeURL(t))
	}
	real := strings.NewReplacer(ports...)
	run := examples(t, page)
	if len(run) != 4 {
		t.Fatalf("%d examples, want 4", len(run))
	}
	runExample(t, run[0], real)
	b, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	blocks := strings.Split(string(b), "```sh\n")[1:]
	if len(blocks) != 3 {
		t.Fatalf("%d members, want 3", len(blocks))
	}
	dir := t.TempDir()
	var members []*process
	for _, block := range blocks {
		command, _, _ := strings.Cut(block, "```")
		cmd := exec.Command("sh", "-c", "exec "+real.Replace(command))
		cmd.Dir = dir
		members = append(members, launchCommand(t, cmd))
	}
	for _, m := range members {
		m.await(t)
	}
	for _, e := range run[1:] {
		runExample(t, e, real)
	}
}

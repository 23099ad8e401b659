package main

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/internal/spelling"
)

var rewriteCommands = flag.Bool("rewrite-commands", false, "write the table of commands into docs/commands.md")

func TestCommandsPage(t *testing.T) {
	const path, marker = "../../docs/commands.md", "by go generate. -->\n"
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	p := command.Program{Commands: commands()}
	prose, _, _ := strings.Cut(string(page), marker)
	if want := prose + marker + p.Markdown(); *rewriteCommands {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Error("docs/commands.md is stale; run go generate ./cmd/witan")
	}
	if !slices.Equal(p.Names(), spelling.ServerCommands) {
		t.Errorf("spelling.ServerCommands should be %s", p.Names())
	}
}

// An error that names the missing source shows that the line was understood.
func TestCommandGrammar(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, tt := range []struct {
		line   string
		status int
		want   string
	}{
		{"recover nowhere --apply", exitFailed, "nowhere"},
		{"recover --from a --from b --apply", exitUsage, "--apply DIR"},
		{"recover a --apply false", exitUsage, "--apply DIR"},
		{"recover -- a --apply", exitFailed, "--apply: cannot be used"},
		{"replay nowhere --at latest --to x", exitFailed, "nowhere"},
		{"replay A --at 2026-12-30 14:02 --to x", exitUsage, "needs quotes\nusage: witan replay "},
		{"changes nowhere --values /app", exitFailed, "nowhere"},
		{"export nowhere -to x", exitFailed, "open nowhere"},
		{"verify --from nowhere", exitFailed, "open nowhere"},
		{"verify a --from b", exitUsage, "no further operand"},
		{"verify a --max-aeg 1h", exitUsage, "did you mean --max-age?"},
		{"restore a --index-bumb 1", exitUsage, "did you mean --index-bump?"},
		{"restore a --datadir d", exitUsage, "did you mean --data-dir?"},
		{"restore A --at now --initial-cluster default=http://localhost:2380,b=http://b:1", exitFailed, "another moment for each member"},
		{"help", exitOK, "\n  rotate-key  replace"},
		{"help restore", exitOK, "usage: witan restore BACKUP"},
		{"help lock", exitFailed, "witanctl lock"},
		{"restor a", exitFailed, "did you mean witan restore?"},
		{"stauts", exitFailed, "witanctl status"},
		{"--name a status", exitFailed, "witanctl status"},
		{"--name a restore f", exitFailed, "comes before its flags"},
		{"--endpoints X get /a", exitUsage, "witanctl get"},
		{"snapshot save f", exitFailed, "witanctl snapshot save"},
		{"recover --data-dir nowhere", exitFailed, "nowhere: cannot be used"},
		{"help snapshot restore", exitOK, "usage: witan snapshot restore"},
		{"health 127.0.0.1:1", exitUsage, "no further operand\nusage: witan health [--endpoints"},
		{"export a b", exitUsage, "no further operand\n"},
		{"restore /dev/null --at latest", exitFailed, "leave out --at"},
		{"-v --print-config", exitOK, "witan version"},
		{"frobnicate", exitFailed, "neither a command nor a flag"},
	} {
		var out strings.Builder
		if status := run(t.Context(), strings.Fields(tt.line), nil, &out, &out); status != tt.status || !strings.Contains(out.String(), tt.want) {
			t.Errorf("witan %s: status %d, %swant %d, %s", tt.line, status, &out, tt.status, tt.want)
		}
	}
}

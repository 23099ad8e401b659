package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/manual"
	"github.com/witan-kv/witan/internal/spelling"
)

const cliPage = "../../docs/cli.md"

func TestReferenceIsCurrent(t *testing.T) {
	page, err := os.ReadFile(cliPage)
	if err != nil {
		t.Fatal(err)
	}
	if _, reference, _ := strings.Cut(string(page), manual.Marker); reference != manual.Reference(newRoot(&cli.App{})) {
		t.Error("docs/cli.md is out of date: run go generate ./cmd/witanctl")
	}
}

func TestEveryCommandHasAnExample(t *testing.T) {
	var check func(*cobra.Command)
	check = func(cmd *cobra.Command) {
		if !cmd.Hidden && !cmd.HasSubCommands() && !strings.Contains(cmd.Example, cmd.Name()) {
			t.Errorf("%s has no example", cmd.CommandPath())
		}
		for _, sub := range cmd.Commands() {
			check(sub)
		}
	}
	check(newRoot(&cli.App{}))
}

func TestSuggestions(t *testing.T) {
	for typed, want := range map[string]string{
		"tre": "tree", "gte": "get", "sl": "ls", "let": "get", "stat": "status", "Dump": "dump", "export": "dump", "laod": "load",
		"rn": "--help", "re": "--help", "dir": "diff", "report": "--help", "member lst": "member list", "user remov": "user remove",
	} {
		var stderr strings.Builder
		app := &cli.App{Stdout: io.Discard, Stderr: &stderr}
		app.Run(t.Context(), newRoot(app), strings.Fields(typed))
		if !strings.Contains(stderr.String(), "try 'witanctl "+want+"'") {
			t.Errorf("%s: %s", typed, &stderr)
		}
	}
}

func TestProgramsNameEachOther(t *testing.T) {
	var names []string
	for _, cmd := range newRoot(&cli.App{}).Commands() {
		if !cmd.Hidden {
			names = append(names, cmd.Name())
		}
	}
	if !slices.Equal(names, spelling.ClientCommands) {
		t.Errorf("spelling.ClientCommands should be %s", names)
	}
	for _, args := range [][]string{{"verify", "f"}, {"init", "--address", "a"}} {
		var stderr strings.Builder
		app := &cli.App{Stdout: io.Discard, Stderr: &stderr}
		if app.Run(t.Context(), newRoot(app), args); !strings.Contains(stderr.String(), "'witan "+args[0]+"'") {
			t.Errorf("%s: %s", args, &stderr)
		}
	}
}

func TestDurationsTakeDays(t *testing.T) {
	for _, line := range []string{"--dial-timeout", "v3 --keepalive-time", "lock --wait", "lock --ttl", "queue push --delay", "top --duration"} {
		path, name, _ := strings.Cut(line, "--")
		cmd, _, err := newRoot(&cli.App{}).Find(strings.Fields(path))
		value := cmd.Flag(name).Value
		if err := errors.Join(err, value.Set("2d")); err != nil || value.String() != "48h0m0s" {
			t.Errorf("%s 2d: %s, %v", line, value, err)
		}
	}
}

func TestHelpShowsPlainSwitches(t *testing.T) {
	for line, flag := range map[string]string{
		"--help": "--version", "ls --help": "--help", "help ls": "--recursive", "user": "--no-sync", "v3 get -h": "--prefix", "options": "--hex",
	} {
		var out strings.Builder
		app := &cli.App{NewRoot: newRoot, Stdout: &out, Stderr: io.Discard}
		app.Run(t.Context(), newRoot(app), strings.Fields(line))
		if help := out.String(); !strings.Contains(help, flag+"  ") || strings.Contains(help, "true|false") {
			t.Errorf("%s does not show a plain %s:\n%s", line, flag, help)
		}
	}
	if strings.Contains(manual.Reference(newRoot(&cli.App{})), "true|false") {
		t.Error("the reference shows switches with values")
	}
}

func TestManPagesShowPlainSwitches(t *testing.T) {
	dir := t.TempDir()
	app := &cli.App{NewRoot: newRoot, Stdout: io.Discard, Stderr: t.Output()}
	app.Run(t.Context(), newRoot(app), []string{"man", dir})
	page, err := os.ReadFile(filepath.Join(dir, "witanctl-ls.1"))
	if err != nil || !strings.Contains(string(page), "--recursive\\fP\n") {
		t.Errorf("no plain --recursive: %v\n%s", err, page)
	}
}

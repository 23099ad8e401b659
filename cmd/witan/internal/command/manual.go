package main

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
)

const manHelp = `witan man prints the manual page witan(1).

usage: witan man | man -l -
`

// subcommand describes `witan NAME` for the manual page and shell completion.
type subcommand struct {
	name     string
	help     string // output of --help; each flag begins an indented line
	settings bool   // it also takes the flags of a member
}

func subcommands() []subcommand {
	return []subcommand{
		{name: "init", help: initHelp, settings: true},
		{name: "cert", help: certHelp},
		{name: "rotate-key", help: rotateKeyHelp},
		{name: "health", help: healthHelp},
		{name: "restore", help: restoreHelp, settings: true},
		{name: "replay", help: replayHelp},
		{name: "changes", help: changesHelp},
		{name: "export", help: exportHelp},
		{name: "snapshot", help: snapshotHelp},
		{name: "recover", help: recoverHelp},
		{name: "verify", help: verifyHelp},
		{name: "completion", help: completionHelp},
		{name: "version", help: versionHelp},
		{name: "man", help: manHelp},
	}
}

const manualHead = `.TH WITAN 1 "" "witan %s" "Witan Manual"
.nh
.ad l
.SH NAME
witan \- replicated key-value store that serves etcd's v2 and v3 APIs
.SH SYNOPSIS
.B witan
[\fB\-\-\fIname\fR=\fIvalue\fR ...]
.br
.B witan
\fIcommand\fR [\fIargument\fR ...]
.SH DESCRIPTION
Without a command, witan runs a member of a cluster until it gets SIGTERM or SIGINT.
Each setting comes from the first of these that has it: a flag, a WITAN_ variable,
an ETCD_ variable, the YAML file that \fB\-\-config\-file\fR names.
.SH OPTIONS
`

const manualTail = `.SH EXIT STATUS
0 for success, 2 for a command line that cannot be read, 1 for any other failure.
The command snapshot has those of etcdutl: 128 for wrong arguments, 4 for an unknown output format, and else 1.
.SH FILES
.TP
.I /etc/witan/witan.conf
The environment of witan.service.
.TP
.I /etc/etcd/etcd.conf
The environment of etcd.service, from the package witan\-etcd.
.TP
.I /var/lib/witan
The data of witan.service.
.SH SEE ALSO
.BR witanctl (1),
.I /usr/share/doc/witan/operations.md
`

// runMan is `witan man`.
func runMan(args []string, stdout, stderr io.Writer) int {
	switch {
	case len(args) == 0:
		writeManual(stdout)
	case isHelpFlag(args[0]):
		fmt.Fprint(stdout, manHelp)
	default:
		return reportError(stderr, &config.UsageError{Err: errors.New("man takes no arguments")})
	}
	return exitOK
}

func isHelpFlag(arg string) bool { return arg == "-h" || arg == "-help" || arg == "--help" }

// writeManual prints witan(1) in roff, from the same sources as --help.
func writeManual(w io.Writer) {
	// \& keeps a dot or an apostrophe at the start of a line from being read as a request.
	escape := strings.NewReplacer(`\`, `\e`, "-", `\-`, "…", "...", "\n", "\n\\&").Replace
	fmt.Fprintf(w, manualHead, version)
	section := ""
	for _, f := range config.FlagDocs() {
		if f.Section != section {
			section = f.Section
			fmt.Fprintf(w, ".SS %s\n", escape(section))
		}
		names := append([]string{"--" + f.Name}, f.Variables...)
		fmt.Fprintf(w, ".TP\n.B %s\n\\&%s\n", escape(strings.Join(names, ", ")), escape(f.Help))
	}
	fmt.Fprintln(w, ".SH COMMANDS")
	for _, s := range subcommands() {
		fmt.Fprintf(w, ".SS %s\n.nf\n%s\n.fi\n", s.name, escape(strings.TrimSpace(s.help)))
	}
	fmt.Fprint(w, manualTail)
}

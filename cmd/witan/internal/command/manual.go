package command

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
)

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
Without a command, witan runs a member of a cluster until it receives SIGTERM or SIGINT.
If a setting is given more than once, a flag takes precedence, followed by a WITAN_ variable,
an ETCD_ variable, and the YAML file given by \fB\-\-config\-file\fR.
.SH OPTIONS
`

const manualTail = `.SH EXIT STATUS
0 for success, 2 for a command line that cannot be parsed, 1 for any other failure.
The snapshot command follows etcdutl: 128 for invalid arguments, 4 for an unknown output format, and 1 for other failures.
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

// Man is `witan man`.
func Man() Command {
	return Command{
		Name:    "man",
		Summary: "print the manual page",
		Usage:   []string{"| man -l -"},
		Text:    `The manual page describes all commands and settings.`,
		Define: NoFlags(func(_ context.Context, call *Call) error {
			call.writeManual(call.Stdout)
			return nil
		}),
	}
}

// writeManual prints witan(1) in roff, from the same sources as --help.
func (p *Program) writeManual(w io.Writer) {
	// \& keeps a dot or an apostrophe at the start of a line from being read as a request.
	escape := strings.NewReplacer(`\`, `\e`, "-", `\-`, "…", "...", "\n", "\n\\&").Replace
	fmt.Fprintf(w, manualHead, p.Version)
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
	for _, c := range p.Commands {
		var help strings.Builder
		c.WriteHelp(&help)
		fmt.Fprintf(w, ".SS %s\n.nf\n%s\n.fi\n", c.Name, escape(strings.TrimSpace(help.String())))
	}
	fmt.Fprint(w, manualTail)
}

// Markdown returns the generated part of docs/commands.md. It leaves out --from, which the page explains once.
func (p *Program) Markdown() string {
	literal := regexp.MustCompile(`--[a-z-]+|\$[A-Z_]+|s3://\S*[^\s.,]`)
	code := func(text string) string { return literal.ReplaceAllString(text, "`$0`") }
	var b strings.Builder
	for _, c := range p.Commands {
		fmt.Fprintf(&b, "\n## witan %s\n\n%s.\n\n```\n%s\n```\n\n%s\n",
			c.Name, strings.ToUpper(c.Summary[:1])+c.Summary[1:], strings.Join(c.forms(), "\n"), code(c.Text))
		gap := "\n"
		for _, f := range c.flags() {
			if f.Name != "from" || !c.Source {
				fmt.Fprintf(&b, "%s- `--%s`: %s\n", gap, f.Name, code(f.Help))
				gap = ""
			}
		}
	}
	return b.String()
}

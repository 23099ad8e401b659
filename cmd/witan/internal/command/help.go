package command

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
)

// Help is `witan help`.
func Help() Command {
	return Command{
		Name:        "help",
		Summary:     "describe a command",
		Usage:       []string{"[COMMAND]"},
		Text:        `Without COMMAND, list all commands and settings.`,
		MaxOperands: 2, // the help of snapshot covers "snapshot restore"
		Define: NoFlags(func(_ context.Context, call *Call) error {
			if len(call.Operands) == 0 {
				call.WriteHelp()
				return nil
			}
			c := call.Find(call.Operands[0])
			if c == nil {
				return call.unknown(call.Operands[0])
			}
			c.WriteHelp(call.Stdout)
			return nil
		}),
	}
}

// WriteHelp prints the --help of a command.
func (c *Command) WriteHelp(w io.Writer) {
	fmt.Fprintf(w, "witan %s: %s\n\nusage: %s\n\n%s\n", c.Name, c.Summary, strings.Join(c.forms(), "\n       "), strings.TrimSpace(c.Text+"\n\n"+c.Terms))
	flags, width := c.flags(), 0
	for _, f := range flags {
		width = max(width, len(f.Name))
	}
	if len(flags) > 0 {
		fmt.Fprintln(w)
	}
	for _, f := range flags {
		fmt.Fprintf(w, "  --%-*s  %s\n", width, f.Name, f.Help)
	}
}

// WriteHelp prints the --help of the program.
func (p *Program) WriteHelp() {
	w := p.Stdout
	fmt.Fprint(w, `witan is a highly available key-value store that implements etcd's v2 and v3 APIs.

Examples:
  witan                            run one member; its console is at http://localhost:2379/ui/
  witan --data-dir data --backup-dir backups
                                   the same, with scheduled backups
  witan init --address 10.0.0.1    prepare a cluster with TLS and users, then on each machine:
  witan --cluster-key cluster.key --address ITS-ADDRESS --join 10.0.0.1

The flags that most people need:
  the data directory       --data-dir
  a secure cluster         --cluster-key, --address, --join
  another port             --listen-client-urls, --advertise-client-urls, --listen-peer-urls
  backups                  --backup-dir
  the settings in effect   --print-config

To read and write keys, use witanctl.

usage: witan [--name=value …]
       witan COMMAND [ARGUMENT …]

Commands:
`)
	for _, c := range p.Commands {
		fmt.Fprintf(w, "  %-11s %s\n", c.Name, c.Summary)
	}
	fmt.Fprint(w, `
Flags may start with one dash or two. You can also set each flag through an
environment variable (WITAN_DATA_DIR for --data-dir), or in the YAML file given
by --config-file. For flags that etcd also has, ETCD_ variables work too.

Flags take precedence, followed by WITAN_ variables, ETCD_ variables and the file.
Use --print-config to see the result. witan also accepts etcd flags that are not
listed here, and logs which of them have no effect.
`)
	section := ""
	for _, f := range config.FlagDocs() {
		if f.Section != section {
			section = f.Section
			fmt.Fprintf(w, "\n%s:\n", section)
		}
		fmt.Fprintf(w, "  --%-28s %s\n", f.Name, f.Help)
	}
}

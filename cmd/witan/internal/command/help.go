package main

import (
	"fmt"
	"io"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
)

const usageLine = `usage: witan [--name=value …]; witan --help lists the settings`

// writeHelp prints --help.
func writeHelp(w io.Writer) {
	fmt.Fprint(w, `witan, a replicated key-value store that speaks etcd's v2 and v3 APIs.

Examples:
  witan                            one member; its console is at http://localhost:2379/ui/
  witan --data-dir data --backup-dir backups
                                   the same, with scheduled backups
  witan init --address 10.0.0.1    prepare a cluster with TLS and users, then on each machine:
  witan --cluster-key cluster.key --address ITS-ADDRESS --join 10.0.0.1

The flags that most people need:
  where the data is        --data-dir
  a secure cluster         --cluster-key, --address, --join
  another port             --listen-client-urls, --advertise-client-urls, --listen-peer-urls
  backups                  --backup-dir
  the settings in effect   --print-config

To read and write keys, use witanctl.

usage: witan [--name=value …]
       witan init --address HOST                     create a cluster with TLS and users
       witan cert NAME --cluster-key FILE            a certificate for a user or a gateway
       witan rotate-key --cluster-key FILE           replace the cluster key
       witan health [--endpoints URL,URL]            ask whether members are ready
       witan completion bash|zsh|fish                print a completion script
       witan version                                 print the version
       witan man                                     print the manual page
       witan restore FILE [--name=value …]           a member's data of a backup
       witan replay --from PATH --at TIME --to FILE  a backup of any moment in an archive
       witan changes --from PATH [PREFIX]            list the changes in an archive
       witan snapshot restore|status FILE            the commands of etcdutl
       witan recover [--apply] DIR...                go on after a quorum is lost for good
       witan export --from PATH --to FILE            a snapshot that etcd restores
       witan verify PATH                             check a backup, archive or data directory

Flags may have one dash or two. Each can also be set as WITAN_NAME or ETCD_NAME
(capitals, "_" for "-"), or in the YAML file that --config-file names. A flag
wins over WITAN_NAME, that over ETCD_NAME, that over the file: unlike etcd, a
file adds to the other settings and does not replace them. --print-config shows
what came of it. Other flags of etcd are accepted; the log says which have no
effect.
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

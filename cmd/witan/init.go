package main

import (
	"cmp"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/internal/shell"
)

const initHelp = `witan init creates a cluster with TLS and users. Run it once, on the first machine.

usage: witan init --address HOST [--name=value …]

  --from                         directory with the files of an earlier init: use them, and write none

It takes the settings of the first member, such as --data-dir, and prepares its data.
It writes three files, here or beside --cluster-key, and overwrites nothing:

    cluster.key   for each member; whoever has it controls the cluster
    ca.crt        for each client; not secret
    root.env      the address and root's password, for a shell
`

// rootEnv is the file root.env. etcd's etcdctl reads only the ETCDCTL_ variables.
const rootEnv = `# Makes witanctl and etcdctl act as root: . ./root.env
# Add the other members' URLs, separated by commas, so that it works while this member is down.
export WITANCTL_ENDPOINTS=%s
export WITANCTL_USERNAME=root
export WITANCTL_PASSWORD=%s
export WITANCTL_CA_FILE=%s
# A copy of this file on another machine uses the ca.crt beside it.
[ -r "$WITANCTL_CA_FILE" ] || WITANCTL_CA_FILE=$(CDPATH='' cd -- "$(dirname -- "${BASH_SOURCE:-$0}")" && pwd)/ca.crt
export ETCDCTL_ENDPOINTS="$WITANCTL_ENDPOINTS" ETCDCTL_CACERT="$WITANCTL_CA_FILE" ETCDCTL_USER="root:$WITANCTL_PASSWORD"
`

var rootEnvPassword = regexp.MustCompile(`(?m)^export WITANCTL_PASSWORD=([\w-]+)\r?$`)

const initReport = `Wrote %s, %s and %s. Keep the key and root.env secret.

Start this member:
  witan %s
Start each other member, with a copy of the key:
  witan --cluster-key %[1]s --address ITS_ADDRESS --join %[5]s
Use the cluster:
  . %[6]s; witanctl status
`

// runInit is `witan init`.
func runInit(args, env []string, stdout, stderr io.Writer) int {
	flags := flag.NewFlagSet("init", flag.ContinueOnError)
	from := flags.String("from", "", "")
	return keyCommand{flags: flags, help: initHelp, do: func(c *config.Config, _ []string) error {
		if c.ClusterKey == "" || *from != "" {
			// Parse again, because other settings follow from this one.
			settings, _, splitErr := config.SplitArgs(flags, args)
			args = slices.Concat(settings, []string{"--cluster-key", filepath.Join(*from, keyFileName)})
			withKey, _, err := config.Parse(args, env)
			if err := cmp.Or(splitErr, err); err != nil {
				return err
			}
			c = &withKey
		}
		if err := cmp.Or(c.Validate(), c.CheckOwnAddress()); err != nil {
			return err
		}
		if *from != "" {
			return initFrom(c, filepath.Join(*from, rootEnvFileName))
		}
		return initNew(c, args, stdout)
	}}.run(args, env, stdout, stderr)
}

// initNew writes the files and founds the cluster. args are the arguments that start the member.
func initNew(c *config.Config, args []string, stdout io.Writer) error {
	key, err := clusterkey.New()
	if err != nil {
		return err
	}
	encoded, encodeErr := key.Encode()
	dir, err := filepath.Abs(filepath.Dir(c.ClusterKey))
	if err := cmp.Or(encodeErr, err); err != nil {
		return err
	}
	password, ca, envPath := rand.Text(), caFile(filepath.Join(dir, caFileName), key), filepath.Join(dir, rootEnvFileName)
	endpoints := slices.DeleteFunc(slices.Clone(c.AdvertiseClient), func(u string) bool { return !config.IsHTTPS(u) })
	files := []outputFile{
		{c.ClusterKey, encoded, secretMode},
		ca,
		{envPath, fmt.Appendf(nil, rootEnv, shell.Quote(endpoints.String()), password, shell.Quote(ca.path)), secretMode},
	}
	// The files come first: a cluster whose key was not written could never be used.
	if err := createFiles(files...); err != nil {
		return err
	}
	if err := foundCluster(c, password); err != nil {
		return errors.Join(err, removeFiles(files))
	}
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = shell.Quote(arg)
	}
	join := strings.TrimSuffix(strings.TrimPrefix(c.AdvertisePeer[0], "https://"), ":2380")
	fmt.Fprintf(stdout, initReport, shell.Quote(c.ClusterKey), caFileName, rootEnvFileName, strings.Join(words, " "), shell.Quote(join), shell.Quote(envPath))
	return nil
}

// initFrom founds the cluster with existing files, for a container from which no file can be copied.
func initFrom(c *config.Config, envPath string) error {
	if _, err := readClusterKey(c.ClusterKey); err != nil {
		return err
	}
	text, err := os.ReadFile(envPath)
	if err != nil {
		return err
	}
	match := rootEnvPassword.FindSubmatch(text)
	if match == nil {
		return fmt.Errorf("%s has no line export WITANCTL_PASSWORD=… with a password of letters and digits", envPath)
	}
	return foundCluster(c, string(match[1]))
}

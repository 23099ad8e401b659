package provision

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/internal/util/shell"
)

// rootEnv is the file root.env. etcd's etcdctl reads only the ETCDCTL_ variables.
const rootEnv = `# Makes witanctl and etcdctl act as root: . ./root.env
# List the URLs of all members, separated by commas, so that it works while a member is down.
export WITANCTL_ENDPOINTS=%s
export WITANCTL_USERNAME=root
export WITANCTL_PASSWORD=%s
export WITANCTL_CA_FILE=%s
# A copy of this file on another machine uses the ca.crt beside it.
[ -r "$WITANCTL_CA_FILE" ] || WITANCTL_CA_FILE=$(CDPATH='' cd -- "$(dirname -- "${BASH_SOURCE:-$0}")" && pwd)/ca.crt
export ETCDCTL_ENDPOINTS="$WITANCTL_ENDPOINTS" ETCDCTL_CACERT="$WITANCTL_CA_FILE" ETCDCTL_USER="root:$WITANCTL_PASSWORD"
`

// rootEnvPassword matches an assignment whose value a shell takes literally: bare, or in either kind of quotes.
var rootEnvPassword = regexp.MustCompile(`(?m)^[ \t\x{feff}]*(?:export[ \t]+)?WITANCTL_PASSWORD=` +
	`(?:([\w@%+=:,./-]+)|'([^'\n]+)'|"([^"$\x60\\\n]+)")(?:[ \t]+#.*)?[ \t\r]*$`)

// passwordIn returns the password in the text of root.env, or "". The last counts, as in a shell.
func passwordIn(text string) (password string) {
	for _, m := range rootEnvPassword.FindAllStringSubmatch(text, -1) {
		password = m[1] + m[2] + m[3]
	}
	return password
}

const initReport = `Start this member:
  witan %s
Start each other member, with a copy of the key:
  witan %s
Use the cluster:
  . %s; witanctl status
`

const keyOnlyReport = `No cluster was created. Use the key with witan init --from, with witan restore, or for a cluster that exists.
In the last two cases, give root the password of root.env once the members run:
  . %s; echo "$WITANCTL_PASSWORD" | witanctl --cluster-key %s user passwd root
`

// Init is `witan init`.
func Init() command.Command {
	return command.Command{
		Name:    "init",
		Summary: "create a cluster with TLS and users",
		Usage:   []string{"--address HOST [SETTINGS]"},
		Text: `Run this command once, with the first member's settings, such as --data-dir. The command
prepares that member's data directory, and writes the three files below to the current
directory. With --cluster-key DIR/cluster.key, all three files go to DIR instead.
Existing files are never overwritten.

- cluster.key is needed by every member. Anyone who has it controls the cluster.
- ca.crt lets clients verify the members. It is not secret.
- root.env sets shell variables with the cluster's address and root's password.`,
		Settings:   command.AllSettings,
		Define:     defineInit,
		OtherFlags: []command.Flag{{Name: "join", Help: "addresses of the other members, to list in root.env; with --from, init fails if a cluster already runs at these addresses"}},
	}
}

func defineInit(flags *flag.FlagSet) command.Run {
	from := flags.String("from", "", "reuse the files that an earlier init wrote to this directory, instead of creating new ones")
	keyOnly := flags.Bool("key-only", false, "write the three files but no data directory, for use with a restore or an existing cluster")
	awaitEmpty := flags.Bool("await-empty-peers", false, "make the member wait at its first start until every address in its --join has answered that it has no data, "+
		"so that a repeated init cannot create a second cluster")
	return writing(func(ctx context.Context, call *command.Call) error {
		c, args := call.Config, call.ConfigArgs
		if *keyOnly && *from != "" {
			return command.Usagef("--key-only writes the files that --from reads; give one of the two")
		}
		if *keyOnly && *awaitEmpty {
			return command.Usagef("--key-only creates no member that could wait; leave out --await-empty-peers")
		}
		if c.ClusterKey == "" || *from != "" {
			// Parse again, because other settings follow from this one.
			args = slices.Concat(args, []string{"--cluster-key", filepath.Join(*from, keyFileName)})
			withKey, _, err := config.Parse(args, call.Env)
			if err != nil {
				return err
			}
			c = &withKey
		}
		if err := c.Validate(); err != nil {
			return err
		}
		if err := c.CheckOwnAddress(); err != nil && !*keyOnly {
			return err
		}
		if *from != "" {
			return initFrom(ctx, c, call, filepath.Join(*from, rootEnvFileName), *awaitEmpty)
		}
		return initNew(c, call, args, *keyOnly, *awaitEmpty)
	})
}

// initNew writes the files and, unless keyOnly, founds the cluster. args are the arguments that start the member.
func initNew(c *config.Config, call *command.Call, args []string, keyOnly, awaitEmptyPeers bool) error {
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
	files := []outputFile{
		{c.ClusterKey, encoded, secretMode},
		ca,
		{envPath, fmt.Appendf(nil, rootEnv, shell.Quote(strings.Join(c.ClusterEndpoints(), ",")), password, shell.Quote(ca.path)), secretMode},
	}
	// The files come first: a cluster whose key was not written could never be used.
	if err := createFiles(files...); err != nil {
		return err
	}
	wrote := fmt.Sprintf("Wrote %s, %s and %s. Keep the key and root.env secret.\n\n", shell.Quote(c.ClusterKey), caFileName, rootEnvFileName)
	if keyOnly {
		fmt.Fprint(call.Stdout, wrote)
		fmt.Fprintf(call.Stdout, keyOnlyReport, shell.Quote(envPath), shell.Quote(c.ClusterKey))
		return nil
	}
	if err := foundCluster(c, call, password, awaitEmptyPeers); err != nil {
		return errors.Join(err, removeFiles(files))
	}
	if c.DataDirFollowsAddress() {
		args = slices.Concat(args, []string{"--data-dir", c.DataDir})
	}
	fmt.Fprint(call.Stdout, wrote)
	fmt.Fprintf(call.Stdout, initReport, commandLine(args), commandLine(othersArgs(c, call.Env)), shell.Quote(envPath))
	return nil
}

// othersArgs returns the arguments that start another member. They name a data directory only if the default
// would change with the address, because the flag would override the directory of an image or a package.
func othersArgs(c *config.Config, env []string) []string {
	join := strings.TrimSuffix(strings.TrimPrefix(c.AdvertisePeer[0], "https://"), ":2380")
	args := []string{"--cluster-key", c.ClusterKey, "--address", "ITS_ADDRESS", "--join", join}
	if other, _, err := config.Parse(args, env); err == nil && other.DataDirFollowsAddress() {
		args = append(args, "--data-dir", other.DataDir)
	}
	return args
}

func commandLine(args []string) string {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = shell.Quote(arg)
	}
	return strings.Join(words, " ")
}

// initFrom founds the cluster with existing files, for a container from which no file can be copied.
func initFrom(ctx context.Context, c *config.Config, call *command.Call, envPath string, awaitEmptyPeers bool) error {
	if _, err := config.ReadClusterKey(c.ClusterKey); err != nil {
		return err
	}
	text, err := os.ReadFile(envPath)
	if err != nil {
		return err
	}
	password := passwordIn(string(text))
	if password == "" {
		return fmt.Errorf("%s has no line export WITANCTL_PASSWORD='…'; put the password in single quotes, with no such quote inside", envPath)
	}
	if err := checkNoCluster(ctx, c); err != nil {
		return err
	}
	return foundCluster(c, call, password, awaitEmptyPeers)
}

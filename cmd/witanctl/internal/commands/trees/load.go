package trees

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

const (
	// treeGCPercent replaces Go's 100, with which the heap grows to twice a tree. A tree has few
	// pointers, so collecting more often costs little.
	treeGCPercent = 15
	maxListDigits = 20
)

// readFile is cli.ParseInput for a file with a tree. verb says what was to be done with it.
func readFile[T any](ctx context.Context, app *cli.App, verb, name string, parse func(io.Reader) (T, error)) (T, error) {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(treeGCPercent)
	}
	return cli.ParseInput(ctx, app, name, func(in io.Reader) (T, error) {
		result, err := parse(in)
		if err != nil {
			err = fmt.Errorf("cannot %s %s: %w", verb, name, err)
		}
		return result, err
	})
}

const loadHelp = `Merge a file into the directory DIR. Use "-" to read standard input.
load accepts these kinds of file:

  A dump, or the response to GET /v2/keys/...?recursive=true
      DIR is optional, and replaces the directory that was dumped.
  The output of consul kv export, etcddump or etcdctl get -w json
      DIR is optional, and is added in front of each key. A key with a lease or
      a session would never expire, so it is an error without --skip-leased.
  Any other JSON, YAML, TOML, .properties or .env file
      DIR is required. Maps become directories, and lists become directories
      with the keys 0, 1, 2 and so on. ls, tree and dump sort those by number,
      but the API sorts 10 before 2; use --list-digits if that matters to your
      clients. A list replaces the stored list, even without --prune. A name
      with dots is one key.
  A folder
      DIR is required. Each file becomes one key, byte for byte, and subfolders
      become directories. .git and names that begin with ".." are skipped, so a
      mounted ConfigMap or Secret loads once. Links must stay within the folder.

--overlay merges another file of settings over FILE, as JSON Merge Patch does: maps
are merged, lists and values are replaced, and null removes a setting, whose key
--prune then deletes. The files may have different formats, but must spell each
setting alike. --syntax and --document apply only to FILE.

Files are read as UTF-8, or as UTF-16 if they have a byte order mark. For any
other encoding, use --encoding, which applies to FILE and all overlays.

A .env file with ${NAME}, or with a $NAME that it defines, needs one of two flags:
--expand resolves references from earlier lines of the file, never from the
environment, and --expand=false stores them as text. In single quotes and in other
formats, they are always text.

JSON may have comments and trailing commas if the file is named appsettings.json,
appsettings.*.json or *.jsonc, or if you add --syntax jsonc.

Nothing is written if the file has a syntax error or a duplicate key, or if it
exceeds the server's limits or your permissions. In .properties and .env files,
duplicates are allowed and the last one wins. If a file contains several
documents, choose one with --document. TTLs start again when they are loaded.

load shows the changes first, and asks for confirmation on a terminal. Changes
that fit into one batch are made as a whole or not at all. If another client has
changed DIR meanwhile, load plans again, but it never replaces a confirmed plan.

--dry-run ends with the line "plan: ID". With --plan ID, load fails and writes
nothing if its changes differ from those, unless there is nothing left to change.
An ID is valid only for the cluster on which it was printed.
Outside a terminal, load shows values only with --values or -o json.

load never creates, changes or deletes the keys with which clients hold or await
a lock or an election, not even with --prune.

If the jobs of a queue or the messages of a topic need new IDs to work in this
cluster, load writes nothing unless you add --renumber.

A large file takes several batches, so it is not loaded atomically. load then
prints the undo command that reverts all of them. If another client modifies a key
meanwhile, load skips it, makes the other changes, and fails. With --plan or
--if-unchanged, it stops at that key's batch instead. Load the file again for the
remaining changes.

You can load a dump of either API into the other. v2 rejects a key that is not a
clean path, or that also has keys below it. v3 skips empty directories with a
warning, and gives keys with the same TTL one new lease. A lease from a dump keeps
its ID, and is granted again for its remaining time if it no longer exists.`

// loader is the command load.
type loader struct {
	review
	treefile.Options

	flags    *pflag.FlagSet
	overlays []string
	exitCode bool
	all      bool   // --prune may apply to all keys
	approved string // the ID of the only plan that may be carried out, or ""
}

func loadCommand(app *cli.App) *cobra.Command {
	l := &loader{review: review{app: app}}
	cmd := &cobra.Command{
		Use:   "load FILE [DIR]",
		Short: "Merge a dump, an export of etcd or Consul, settings or a folder into a tree",
		Long:  loadHelp,
		Example: `  witanctl load --dry-run app.yaml
  witanctl load --prune settings.json /app/settings
  witanctl load base.yaml /app --overlay production.yaml --prune --dry-run
  witanctl load base.yaml /app --overlay production.yaml --prune --plan ID
  witanctl load --prune config/ /app/files
  witanctl load --expand .env /app/settings
  witanctl load --encoding gbk sms.properties /app/sms
  consul kv export app/ | witanctl load -
  witanctl dump /app | witanctl --endpoints http://staging:2379 load -
  witanctl dump /app | witanctl v3 load -`,
		Args: cobra.RangeArgs(1, 2),
		RunE: withSpace(app, l.load),
	}
	l.bind(cmd)
	l.flags = cmd.Flags()
	cmd.Flags().StringArrayVar(&l.overlays, "overlay", nil, "merge this `file` over FILE; may be repeated, and the last one wins")
	cmd.Flags().StringVar(&l.approved, "plan", "", "write only if the plan has this `ID`, which --dry-run prints")
	cmd.Flags().BoolVar(&l.exitCode, "exit-code", false, "with --dry-run, exit with 10 if there are changes")
	cmd.Flags().BoolVar(&l.prune, "prune", false, "also remove what is below DIR and not in the file")
	cmd.Flags().BoolVar(&l.all, "all", false, "allow --prune with / as DIR; a dump of / does not need this")
	cmd.Flags().BoolVar(&l.ifUnchanged, "if-unchanged", false, "fail rather than lose a value written since the dump was made")
	cmd.Flags().BoolVar(&l.renumber, "renumber", false, "change the ids and positions below /queues and /topics, if they would not work in this cluster")
	cmd.Flags().StringVar(&l.Syntax, "syntax", "", "`json`, jsonc, yaml, toml, properties or env (default: by the name, or else by the first characters)")
	cmd.Flags().Func("encoding", "`name` of the file's character encoding, such as gbk, shift_jis or windows-1252", l.SetEncoding)
	cmd.Flags().BoolVar(&l.Expand, "expand", false, "resolve $NAME, ${NAME} and $$ in a .env file, using only the file's own variables; --expand=false stores them as text")
	cmd.Flags().Func("document", "load the document with this `number`, from 1; empty documents do not count", l.setDocument)
	cmd.Flags().BoolVar(&l.Plain, "plain", false, "store the document as it is, even if it looks like a dump or an export")
	cmd.Flags().BoolVar(&l.SkipLeased, "skip-leased", false, "leave out the keys of an export that have an etcd lease or a Consul session")
	cmd.Flags().IntVar(&l.ListDigits, "list-digits", 0, "pad the names of list items to this `number` of digits, as in 00, 01")
	return cmd
}

func (l *loader) setDocument(text string) error {
	number, err := strconv.Atoi(text)
	if err != nil || number < 1 || l.Document != 0 {
		return errors.New("give one number, which counts from 1; load several documents one after the other")
	}
	l.Document = number
	return nil
}

func (l *loader) load(ctx context.Context, s kvclient.Client, args []string) error {
	if l.Syntax != "" && !slices.Contains(treefile.Syntaxes, l.Syntax) {
		return cli.Usagef("--syntax must be one of %s", strings.Join(treefile.Syntaxes, ", "))
	}
	if l.ListDigits < 0 || l.ListDigits > maxListDigits {
		return cli.Usagef("--list-digits must be 0 to %d", maxListDigits)
	}
	if l.exitCode && !l.dryRun {
		return cli.Usagef("--exit-code needs --dry-run")
	}
	if l.flags.Changed("plan") && l.approved == "" { // an unset shell variable must not approve every plan
		return cli.Usagef("--plan needs the ID that --dry-run has printed")
	}
	l.Name, l.Layout = args[0], s.Layout()
	l.KeepReferences = l.flags.Changed("expand") && !l.Expand
	file, err := l.read(ctx)
	if err != nil {
		return err
	}
	wanted := file.Tree
	switch dir := cli.Arg(args, 1, ""); {
	case dir != "":
		wanted, err = wanted.Moved(dir)
	case file.Format == treefile.Plain:
		err = fmt.Errorf("%s is not a dump, so say where it goes: witanctl load %s DIR", l.Name, cli.ShellQuote(l.Name))
	case l.prune && !file.Format.HasRoot():
		err = errors.New("the file does not say which keys were exported, so --prune needs a DIR")
	}
	if err != nil {
		return err
	}
	// An unset variable in "/$DIR" must not remove everything. A dump of all keys is meant to replace them.
	isFullDump := file.Format.HasRoot() && isTopLevel(file.Tree.Root)
	if l.prune && isTopLevel(wanted.Root) && !isFullDump && !l.all {
		return cli.Usagef("DIR is /, so --prune would remove all other keys; add --all if you mean that")
	}
	if file.Format != treefile.Plain && !file.Format.IsDump() {
		l.app.Warnf("Reading %s as %s.", l.Name, file.Format)
	}
	warn(l.app, file)
	return l.deploy(ctx, s, wanted)
}

// isTopLevel reports whether a root has all keys, or in v3 all that begin with a slash.
func isTopLevel(root string) bool { return root == "" || root == "/" }

func warn(app *cli.App, file *treefile.File) {
	for _, warning := range file.Warnings {
		app.Warnf("Warning: %s.", warning)
	}
}

func importCommand(app *cli.App) *cobra.Command {
	var file string
	var hidden []string
	var clients int
	cmd := &cobra.Command{
		Use:     "import --snap FILE",
		Short:   "Import a snapshot of etcd 0.4",
		Long:    "Import a JSON snapshot of etcd 0.4, as etcdctl 2.3 does. TTLs become at least 300 seconds.",
		Example: "  witanctl import --snap snapshot.json --hidden /_coreos.com",
		Args:    cobra.NoArgs,
		RunE: withSpace(app, func(ctx context.Context, s kvclient.Client, _ []string) error {
			snapshot, err := readFile(ctx, app, "import", file, func(in io.Reader) (*treefile.File, error) {
				return treefile.ParseEtcdSnapshot(in, hidden, time.Now())
			})
			if err != nil {
				return err
			}
			warn(app, snapshot)
			changes, err := (&review{}).compare(ctx, s, snapshot.Tree)
			if err != nil {
				return err
			}
			if !app.JSON() {
				fmt.Fprintf(app.Stdout, "starting to import snapshot %s with %d clients\n", app.Name(file), clients)
			}
			if err := apply(ctx, app, s, changes.InOrder(), kvclient.ApplyOptions{MaySkip: anyChange}); err != nil {
				return err
			}
			return app.Result(map[string]int{"nodes": snapshot.Tree.Len()}, "finished importing %d keys", snapshot.Tree.Len())
		}),
	}
	cmd.Flags().StringVar(&file, "snap", "", "the snapshot `file`")
	cmd.Flags().StringArrayVar(&hidden, "hidden", nil, "also import this hidden `directory`; may be repeated")
	cmd.Flags().IntVarP(&clients, "clients", "c", 10, "ignored, for compatibility with etcdctl; keys are written in batches")
	_ = cmd.MarkFlagRequired("snap")
	return cmd
}

package provision

import (
	"context"
	"flag"
	"fmt"
	"io"
	"path/filepath"

	"github.com/witan-kv/witan/cmd/witan/internal/command"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/util/shell"
)

const rotationBegun = `%s now has generation %d, and still trusts the previous key. Next:
1. Copy it to every member. Do not run rotate-key there. No restart is needed.
2. Check that all members have the same new key: witanctl doctor
3. Repeat each witan cert in an empty directory, and install the new certificates on gateways and clients.
4. Give %s to clients and gateways as their ca.crt.
5. Restart long-running clients, because they read ca.crt and their certificates only once.
6. Run: witan rotate-key --cluster-key %[1]s --finish
`

const rotationFinished = `%s now trusts only generation %d, and so does %s.
Copy the key to every member; until then the previous key still works there.
Check that no member is left: witanctl doctor
`

// RotateKey is `witan rotate-key`.
func RotateKey() command.Command {
	return command.Command{
		Name:    "rotate-key",
		Summary: "replace the cluster key in two steps, without downtime",
		Usage:   []string{"--cluster-key FILE [--finish]"},
		Text: `The first step adds a new cluster key to FILE. It also writes new-ca.crt, which the clients
need, to FILE's directory. The second step, with --finish, removes the previous cluster key
from FILE and replaces ca.crt in FILE's directory.

Run each step on one machine only, and copy FILE to all members after each step.`,
		Settings:   command.FewSettings,
		Define:     defineRotateKey,
		OtherFlags: []command.Flag{{Name: "cluster-key", Help: "path to the cluster key file, which is modified in place"}},
	}
}

func defineRotateKey(flags *flag.FlagSet) command.Run {
	finish := flags.Bool("finish", false, "run the second step: stop trusting the previous cluster key")
	return writing(func(_ context.Context, call *command.Call) error {
		return rotateKey(call.Config.ClusterKey, *finish, call.Stdout)
	})
}

func rotateKey(path string, finish bool, stdout io.Writer) error {
	key, err := config.ReadClusterKey(path)
	if err != nil {
		return err
	}
	step, caName, report := key.Rotate, newCAFileName, rotationBegun
	if finish {
		step, caName, report = key.Finish, caFileName, rotationFinished
	}
	next, err := step()
	if err != nil {
		return fmt.Errorf("%s: %w; see witan rotate-key --help", path, err)
	}
	encoded, err := next.Encode()
	if err != nil {
		return err
	}
	// The key comes last, so that a step that has failed can be repeated.
	ca := caFile(filepath.Join(filepath.Dir(path), caName), next)
	for _, file := range []outputFile{ca, {path, encoded, secretMode}} {
		if err := file.replace(); err != nil {
			return err
		}
	}
	fmt.Fprintf(stdout, report, shell.Quote(path), next.Generation, shell.Quote(ca.path))
	return nil
}

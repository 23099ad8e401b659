package kv

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
)

func txnCommand(app *cli.App) *cobra.Command {
	var interactive bool
	cmd := &cobra.Command{
		Use:   "txn",
		Short: "Run a conditional transaction on v3 keys",
		Long: `Read three lists from standard input, each followed by an empty line: the
comparisons, the requests to run if all comparisons are true, and the requests to
run otherwise. Print SUCCESS or FAILURE, followed by the results. The exit status
is 0 in both cases.

A comparison looks like value("key") = "text". You can compare a key's value,
version, create, mod or lease, using =, !=, < or >. Both the key and the operand
must be quoted. A request is a get, put or del command with its flags. Inside
double quotes, you can use Go escape sequences such as \n and \xff.`,
		Example: `  printf '%s\n' 'create("owner") = "0"' '' 'put owner alice' '' 'get owner' '' | witanctl txn
  witanctl txn -i`,
		PreRunE: cli.V3Args(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := errors.Join(output.Reject(app, cli.FormatTable), app.AskCredentials(cmd.Context())); err != nil {
				return err
			}
			script := txnScript{in: bufio.NewReader(app.Stdin), prompts: io.Discard, likeEtcdctl: app.IsEtcdctl()}
			if interactive {
				script.prompts = app.Stdout
			} else if cli.IsTerminal(app.Stdin) {
				script.prompts = app.Stderr
			}
			if err := cli.Interruptible(cmd.Context(), script.read); err != nil {
				return cli.Failf(cli.ExitInvalidInput, "%w", err)
			}
			return output.Call(cmd, app, func(ctx context.Context, c *clientv3.Client) (output.Result, error) {
				r, err := c.Txn(ctx).If(script.compares...).Then(script.success...).Else(script.failure...).Commit()
				if err != nil {
					return output.Result{}, err
				}
				return output.Txn((*pb.TxnResponse)(r)), nil
			})
		},
	}
	cmd.Flags().BoolVarP(&interactive, "interactive", "i", false, "print a prompt before each list")
	return cmd
}

// txnScript is the input of txn.
type txnScript struct {
	in      *bufio.Reader
	prompts io.Writer
	line    int // the number of the last line that was read

	likeEtcdctl bool // see delRequest

	compares         []clientv3.Cmp
	success, failure []clientv3.Op
}

func (s *txnScript) read() (err error) {
	if s.compares, err = readList(s, "compares", parseCompare); err != nil {
		return err
	}
	if s.success, err = readList(s, "success requests (get, put, del)", s.parseRequest); err != nil {
		return err
	}
	s.failure, err = readList(s, "failure requests (get, put, del)", s.parseRequest)
	return err
}

// readList reads up to an empty line. The end of the input is an error, so
// that a script that was cut short does not run in part.
func readList[T any](s *txnScript, name string, parse func(string) (T, error)) (list []T, _ error) {
	fmt.Fprintf(s.prompts, "%s:\n", name)
	for {
		line, err := s.in.ReadString('\n')
		if errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("EOF in the %s: each of the three lists ends with an empty line", name)
		} else if err != nil {
			return nil, err
		}
		if s.line++; s.line == 1 {
			line = strings.TrimPrefix(line, "\ufeff")
		}
		if line = strings.TrimSpace(line); line == "" {
			return list, nil
		}
		item, err := parse(line)
		if err != nil {
			return nil, fmt.Errorf("line %d, in the %s: %w", s.line, name, err)
		}
		list = append(list, item)
	}
}

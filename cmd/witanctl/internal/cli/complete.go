package cli

import (
	"context"
	"io"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/openapi/client"
)

// CompleteKeys returns a ValidArgsFunction that completes the first n arguments
// with keys of the cluster.
func (a *App) CompleteKeys(n int) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) (keys []string, directive cobra.ShellCompDirective) {
		directive = cobra.ShellCompDirectiveNoFileComp
		if len(args) >= n {
			return nil, directive
		}
		silent := *a // it must not ask for a password in the middle of the user's line
		silent.Stdin, silent.Stderr = strings.NewReader(""), io.Discard
		dir, prefix := path.Split(typed)
		if typed == "" {
			dir = "/"
		}
		_ = silent.Do(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			for node, err := range c.List(ctx, dir, &client.GetOptions{KeysOnly: true, Hidden: strings.HasPrefix(prefix, "_")}) {
				if err != nil {
					return err
				}
				name := path.Base(node.Key)
				if !strings.HasPrefix(name, prefix) || Printable(name) != name {
					continue
				}
				if node.Dir {
					name += "/"
					directive |= cobra.ShellCompDirectiveNoSpace
				}
				keys = append(keys, dir+name)
			}
			return nil
		})
		return keys, directive
	}
}

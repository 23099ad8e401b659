package cli

import (
	"context"
	"path"
	"strings"

	"github.com/spf13/cobra"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/internal/keyrange"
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
		if a.V3() {
			return a.silent().completeV3(cmd.Context(), typed)
		}
		dir, prefix := path.Split(typed)
		if typed == "" {
			dir = "/"
		}
		_ = a.silent().Do(cmd.Context(), func(ctx context.Context, c *client.Client) error {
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

// completeV3 completes up to the next slash, and skips the keys behind it.
func (a *App) completeV3(ctx context.Context, typed string) (keys []string, directive cobra.ShellCompDirective) {
	const page, maxPages = 200, 20
	directive = cobra.ShellCompDirectiveNoFileComp
	rest := keyrange.Prefix(typed)
	_ = a.DoV3(ctx, func(ctx context.Context, c *clientv3.Client) error {
		for range maxPages {
			from, end := rest.Request()
			r, err := c.Get(ctx, string(from), clientv3.WithRange(string(end)), clientv3.WithLimit(page), clientv3.WithKeysOnly(), clientv3.WithSerializable())
			if err != nil {
				return err
			}
			for _, kv := range r.Kvs {
				key := string(kv.Key)
				if key < rest.Start {
					continue
				}
				rest.Start = keyrange.Of(kv.Key, nil).End
				if name, _, below := strings.Cut(key[len(typed):], "/"); below {
					key = typed + name + "/"
					rest.Start, directive = keyrange.Prefix(key).End, directive|cobra.ShellCompDirectiveNoSpace
				}
				if Printable(key) == key {
					keys = append(keys, key)
				}
			}
			if !r.More {
				break
			}
		}
		return nil
	})
	return keys, directive
}

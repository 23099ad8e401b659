package trees

import (
	"context"
	"errors"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/kvclient"
	"github.com/witan-kv/witan/cmd/witanctl/internal/treefile"
)

// doubtfulNames are the listed keys that have U+FFFD. v2's JSON shows a byte that is not UTF-8 as that character, so
// a copy of such a key would get another name, and two keys could become one.
type doubtfulNames []string

func (d *doubtfulNames) note(s kvclient.Client, key string) {
	if s.Layout() == treefile.V2 && strings.Contains(key, "\ufffd") {
		*d = append(*d, key)
	}
}

var errFound = errors.New("the key exists")

// check fails unless each name is that of one key at an index, or now if that is 0. So U+FFFD itself may be in a name.
func (d *doubtfulNames) check(ctx context.Context, s kvclient.Client, at uint64) error {
	seen := map[string]bool{}
	for _, key := range *d {
		_, err := s.Walk(ctx, key, kvclient.WalkOptions{At: at, OrKey: true}, func(treefile.Node) error { return errFound })
		if seen[key] || kvclient.IsMissing(err) {
			return cli.WithHint(cli.Failf(cli.ExitServer, "the name of %s is not UTF-8, so a copy would have another name", cli.Printable(key)),
				"set its value under a new name, and remove it by its exact bytes; witanctl backup keeps such names")
		}
		if err != nil && !errors.Is(err, errFound) {
			return err
		}
		seen[key] = true
	}
	return nil
}

package cli

import (
	"errors"
	"fmt"
	"iter"

	"github.com/witan-kv/witan/openapi/client"
)

// PrintNodes prints a table of nodes, or one line of JSON for each.
func (a *App) PrintNodes(nodes iter.Seq2[*client.Node, error]) error {
	table := a.Table("KEY", "INDEX", "TTL", "VALUE")
	for n, err := range nodes {
		if err == nil && a.JSON() {
			err = a.PrintJSON(n)
		} else if err == nil {
			key, ttl := Printable(n.Key), "-"
			if n.Dir {
				key = a.Paint(Blue, key+"/")
			}
			if n.Expiration != nil {
				ttl = fmt.Sprint(n.TTL)
			}
			table.Row(key, n.ModifiedIndex, ttl, a.Preview(n.Value))
		}
		if err != nil {
			return errors.Join(err, table.Flush())
		}
	}
	return table.Flush()
}

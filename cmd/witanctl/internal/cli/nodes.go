package cli

import (
	"errors"
	"fmt"
	"iter"
	"strings"

	"github.com/witan-kv/witan/openapi/client"
)

// NodeTable prints a table of nodes, or one line of JSON for each.
type NodeTable struct{ *Table }

// NodeTable starts a table of nodes on standard output. Flush ends it.
func (a *App) NodeTable() NodeTable {
	return NodeTable{a.Table("KEY", strings.ToUpper(a.IndexName()), "TTL", "VALUE")}
}

// IndexName returns what the chosen API calls the number of a change.
func (a *App) IndexName() string {
	if a.V3() {
		return "revision"
	}
	return "index"
}

// Add adds the row of n, or prints asJSON.
func (t NodeTable) Add(n *client.Node, asJSON any) error {
	if t.app.JSON() {
		return t.app.PrintJSON(asJSON)
	}
	key, ttl := Printable(n.Key), "-"
	if n.Dir {
		key = t.app.Paint(Blue, key+"/")
	}
	if n.Expiration != nil {
		ttl = fmt.Sprint(n.TTL)
	}
	t.Row(key, n.ModifiedIndex, ttl, t.app.Preview(n.Value))
	return nil
}

// PrintNodes prints a NodeTable.
func (a *App) PrintNodes(nodes iter.Seq2[*client.Node, error]) error {
	table := a.NodeTable()
	for n, err := range nodes {
		if err == nil {
			err = table.Add(n, n)
		}
		if err != nil {
			return errors.Join(err, table.Flush())
		}
	}
	return table.Flush()
}

package keys

import (
	"fmt"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// jsonNode is a node as etcdctl prints it, which is not as the server sends it.
type jsonNode struct {
	Key           string      `json:"key"`
	Dir           bool        `json:"dir,omitempty"`
	Value         string      `json:"value"`
	Nodes         []*jsonNode `json:"nodes"`
	CreatedIndex  uint64      `json:"createdIndex"`
	ModifiedIndex uint64      `json:"modifiedIndex"`
	Expiration    *time.Time  `json:"expiration,omitempty"`
	TTL           int64       `json:"ttl,omitempty"`
}

func newJSONNode(n *client.Node) *jsonNode {
	if n == nil {
		return nil
	}
	j := &jsonNode{
		Key: n.Key, Dir: n.Dir, Value: n.Value,
		CreatedIndex: n.CreatedIndex, ModifiedIndex: n.ModifiedIndex, Expiration: n.Expiration, TTL: n.TTL,
	}
	for _, child := range n.Nodes {
		j.Nodes = append(j.Nodes, newJSONNode(child))
	}
	return j
}

// printResponse prints a response in the format of --output.
func printResponse(app *cli.App, r *client.Response) error {
	if app.JSON() {
		return app.PrintJSON(map[string]any{"action": r.Action, "node": newJSONNode(r.Node), "prevNode": newJSONNode(r.PrevNode)})
	}
	out := new(strings.Builder)
	deleted := r.Action == client.ActionDelete && r.PrevNode != nil
	switch {
	case app.Output == cli.FormatExtended:
		fmt.Fprintf(out, "Key: %s\nCreated-Index: %d\nModified-Index: %d\n", app.Name(r.Node.Key), r.Node.CreatedIndex, r.Node.ModifiedIndex)
		if r.PrevNode != nil {
			fmt.Fprintf(out, "PrevNode.Value: %s\n", r.PrevNode.Value)
		}
		fmt.Fprintf(out, "TTL: %d\nIndex: %d\n", r.Node.TTL, r.Index)
		if !deleted {
			fmt.Fprintf(out, "\n%s\n", r.Node.Value)
		}
	case r.Node.Dir:
	case deleted:
		fmt.Fprintf(out, "PrevNode.Value: %s\n", r.PrevNode.Value)
	default:
		fmt.Fprintln(out, r.Node.Value)
	}
	return app.Printf("%s", out)
}

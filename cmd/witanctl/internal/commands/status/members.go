package status

import (
	"context"
	"fmt"
	"slices"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/doctor"
	"github.com/witan-kv/witan/openapi/client"
)

// queryMembers lists the members and asks each of them.
func queryMembers(ctx context.Context, c *cli.Cluster) ([]*doctor.Member, error) {
	list, err := c.Members(ctx)
	if err != nil {
		return nil, cli.Failf(cli.ExitConnection, "%w", err)
	}
	if witan, err := c.IsWitan(ctx); err == nil && !witan {
		return nil, fmt.Errorf("this command %w; try 'witanctl cluster-health'", client.ErrNeedsWitan)
	}
	identities := make([]doctor.Identity, len(list))
	for i, m := range list {
		identities[i] = doctor.Identity(m)
	}
	return doctor.Survey(ctx, outside{c}, identities), ctx.Err()
}

// outside is a doctor.Asker that uses the members' client ports, and so sees them as clients do.
type outside struct{ *cli.Cluster }

// Endpoints adds the given endpoints: behind a mapped port, one works where the advertised one does not.
func (o outside) Endpoints(m doctor.Identity) []string {
	return slices.Concat(m.ClientURLs, o.Cluster.Endpoints())
}

// compareEndpoints finds out whether the members and the given endpoints are one cluster.
func compareEndpoints(ctx context.Context, c *cli.Cluster, members []*doctor.Member) doctor.Comparison {
	return doctor.CompareWith(ctx, c.Ask, c.GivenEndpoints(), members)
}

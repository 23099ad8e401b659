package status

import (
	"context"
	"errors"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/internal/service/v3instance"
)

// unlistedByUpgrade returns the v3 keys that a member of 0.11.0 lists as instances, and this release does not.
//
// It reads the values, because a listing does not tell an address from JSON. It reads all of them, because with
// separate users the listing has no instance of v3, although the member's DNS serves them.
func unlistedByUpgrade(ctx context.Context, app *cli.App, listing service.Listing) (keys []string, err error) {
	if isOldUnified := listing.Drains == nil && listing.APIs != nil; !isOldUnified {
		return nil, nil
	}
	prefixes := []string{service.Dir + "/"}
	for _, s := range listing.Services { // for a user who may read only some services
		if slices.ContainsFunc(s.Instances, func(in service.Instance) bool { return in.API == service.V3 && in.TTL == 0 }) {
			prefixes = append(prefixes, service.Dir+"/"+s.Name+"/")
		}
	}
	err = app.DoV3(ctx, func(ctx context.Context, c *clientv3.Client) error {
		for i, prefix := range prefixes {
			found, err := c.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithSerializable())
			if errors.Is(err, rpctypes.ErrPermissionDenied) || errors.Is(err, rpctypes.ErrUserEmpty) {
				continue
			} else if err != nil {
				return err
			}
			for _, kv := range found.Kvs {
				if kv.Lease == 0 && isUnlisted(string(kv.Key), string(kv.Value)) {
					keys = append(keys, string(kv.Key))
				}
			}
			if i == 0 {
				break
			}
		}
		return nil
	})
	return keys, err
}

// isUnlisted is for a key without a lease.
func isUnlisted(key, value string) bool {
	name, id, _ := strings.Cut(strings.TrimPrefix(key, service.Dir+"/"), "/")
	if service.CheckName(name) != nil || id == "" || id[0] == '_' {
		return false
	}
	_, err := v3instance.Parse(id, value, false)
	return err != nil && v3instance.Resembles(id, value, false)
}

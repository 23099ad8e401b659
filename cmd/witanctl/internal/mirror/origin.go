package mirror

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/openapi/client"
)

// foundingSuffix makes the name of the file or key beside the state that has the source's founding. Earlier
// releases would reject a state with one more field.
const foundingSuffix = ".founding"

// errReplaced says that the source has begun another history since checkState.
var errReplaced = errors.New("the source was restored, recovered or founded again")

// sourceStats is a part of /v2/stats/groups. etcd and earlier releases tell no origin.
type sourceStats struct {
	Origin origin.Origin
	Groups []struct{}
}

// dialStats prepares readStats for a source of v3. The route needs no user.
func (c *copier) dialStats(ctx context.Context, from cli.Connection) (err error) {
	from.NoSync, from.Username, from.Password, from.PasswordFile, from.Timeout = true, "", "", "", from.BulkTimeout()
	c.stats, err = from.Dial(ctx, c.app)
	return err
}

// readStats fails only for a source that has told its founding before. Any other may serve nothing but gRPC.
func (c *copier) readStats(ctx context.Context) (stats sourceStats, _ error) {
	err := c.stats.Call(ctx, http.MethodGet, "/v2/stats/groups", nil, &stats)
	if c.founding != "" && client.IsTemporary(err) {
		return stats, sourceRole.wrap(err)
	}
	return stats, nil
}

// confirmFounding fails if what was read before the call may be of another history than checkState has accepted.
func (c *copier) confirmFounding(ctx context.Context) error {
	if c.founding == "" {
		return nil
	}
	stats, err := c.readStats(ctx)
	if now := stats.Origin.Founding; now != "" && now != c.founding {
		return errReplaced
	}
	return err
}

func (c *copier) loadFounding(ctx context.Context) error {
	data, err := c.readSaved(ctx, foundingSuffix)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !isDenied(err) {
		return fmt.Errorf("read the state: %w", err)
	}
	c.founding = strings.TrimSpace(string(data))
	c.savedFounding = c.founding
	return nil
}

// saveFounding comes after the state is saved, so that an old position is never taken for one of the new history.
func (c *copier) saveFounding(ctx context.Context) error {
	if c.founding == c.savedFounding {
		return nil
	}
	if err := c.writeSaved(ctx, foundingSuffix, []byte(c.founding)); isDenied(err) {
		c.warnOncef("Warning: this user may not write %q, so a later run can miss that the source was founded again.", c.stateKey+foundingSuffix)
	} else if err != nil {
		return err
	}
	c.savedFounding = c.founding
	return nil
}

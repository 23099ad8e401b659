package mirror

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/internal/origin"
	"github.com/witan-kv/witan/openapi/client"
)

// foundingSuffix makes the name of the file or key beside the state that has the source's founding and
// fingerprint. Earlier releases would reject a state with one more field.
const foundingSuffix = ".founding"

// originPause is the least time between two saves of a follower's fingerprint, so that a change costs no further write.
const originPause = time.Second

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

// savedOrigin is the two lines that are stored beside the state.
type savedOrigin struct{ founding, fingerprint string }

func (c *copier) loadOrigin(ctx context.Context) error {
	data, err := c.readSaved(ctx, foundingSuffix)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !isDenied(err) {
		return fmt.Errorf("read the state: %w", err)
	}
	founding, rest, _ := strings.Cut(string(data), "\n")
	c.founding = strings.Trim(founding, "\ufeff \t\r")
	c.savedOrigin = savedOrigin{c.founding, strings.TrimSpace(rest)}
	if err := json.Unmarshal([]byte(cmp.Or(c.savedOrigin.fingerprint, "{}")), &c.fingerprint); err != nil {
		return fmt.Errorf("%s is damaged; remove it: %w", c.stateFile+c.stateKey+foundingSuffix, err)
	}
	return nil
}

// saveOrigin comes after the state is saved, so that an old position is never taken for one of the new history.
func (c *copier) saveOrigin(ctx context.Context) error {
	data, err := json.Marshal(c.fingerprint)
	now := savedOrigin{c.founding, string(data)}
	if err != nil || now == c.savedOrigin {
		return err
	}
	if err := c.writeSaved(ctx, foundingSuffix, []byte(now.founding+"\n"+now.fingerprint)); isDenied(err) {
		c.warnOncef("Warning: this user may not write %q, so a later run can miss that the source has gone back.", c.stateKey+foundingSuffix)
	} else if err != nil {
		return fmt.Errorf("save the state: %w", err)
	}
	c.savedOrigin, c.originDue = now, time.Now().Add(originPause)
	return nil
}

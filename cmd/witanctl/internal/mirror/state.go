package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/witan-kv/witan/internal/durable"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/strictjson"
)

// state records the progress of a copy. If it exists, the destination belongs to this copy and may
// be overwritten.
type state struct {
	strictjson.Format
	// Source and Destination are each a cluster id followed by a prefix. Format 2 marks those of v3,
	// whose indexes are revisions.
	Source      string `json:"source"`
	Destination string `json:"destination"`
	// Index is the source's index up to which all is copied; 0 while that is unknown.
	Index uint64 `json:"index"`
	// DestinationIndex is one that the destination has reached. A cluster that
	// was bootstrapped again has its old id, but a lower index.
	DestinationIndex uint64 `json:"destinationIndex"`
}

// loadState continues from the saved state, if there is one.
func (c *copier) loadState(ctx context.Context) error {
	c.state = state{Source: c.from.identity(), Destination: c.to.identity(), Index: c.startAfter}
	data, err := c.readState(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the state: %w", err)
	}
	var saved state
	if err := strictjson.DecodeFormat(data, &saved, formats.MirrorStateV3); err != nil {
		return fmt.Errorf("the state in %s: %w; if it is not the state of this copy, name another", c.stateFile+c.stateKey, err)
	}
	if saved.Source != c.state.Source || saved.Destination != c.state.Destination {
		return fmt.Errorf("%s is not the state of this copy; remove it, or name another", c.stateFile+c.stateKey)
	}
	c.state, c.started = saved, true
	return nil
}

func (c *copier) readState(ctx context.Context) ([]byte, error) {
	switch {
	case c.stateFile != "":
		return os.ReadFile(c.stateFile)
	case c.stateKey == "":
		return nil, fs.ErrNotExist
	}
	return c.to.readKey(ctx, c.stateKey)
}

// checkState notices a side that has lost data since the state was saved.
func (c *copier) checkState(ctx context.Context) error {
	index, err := c.from.index(ctx)
	if err != nil {
		return err
	}
	if index < c.startAfter {
		return fmt.Errorf("the source is at revision %d, so --rev is in the future", index)
	}
	if index < c.state.Index {
		return fmt.Errorf("the source is at %s %d but was at %d: it has lost data; "+
			"to copy it anyway, remove the state and add --overwrite", c.unit(), index, c.state.Index)
	}
	if index, err = c.to.index(ctx); err == nil && index < c.state.DestinationIndex {
		c.state.Index = 0
	}
	return err
}

// saveState records that all is copied up to index.
func (c *copier) saveState(ctx context.Context, index uint64) error {
	c.state.Format.Format, c.state.Index, c.started = formats.MirrorState, index, true
	if c.toV3 {
		c.state.Format.Format = formats.MirrorStateV3
	}
	data, err := json.Marshal(c.state)
	switch {
	case err != nil:
	case c.stateKey != "":
		err = c.to.writeKey(ctx, c.stateKey, data)
	case c.stateFile != "":
		err = durable.WriteFile(c.stateFile, append(data, '\n'))
	}
	if err != nil {
		return fmt.Errorf("save the state: %w", err)
	}
	return nil
}

package mirror

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/util/durable"
	"github.com/witan-kv/witan/internal/util/strictjson"
)

// state records the progress of a copy. If it exists, the destination belongs to this copy and may
// be overwritten, until clients may have switched to it.
type state struct {
	strictjson.Format
	// Source and Destination are each a cluster id followed by a prefix. Format 2 marks those of v3,
	// whose indexes are revisions.
	Source      string `json:"source"`
	Destination string `json:"destination"`
	// Index is the source's index up to which all is copied; 0 while that is unknown.
	Index uint64 `json:"index"`
	// DestinationIndex is one that the destination has reached. A cluster that
	// was bootstrapped again has its old id, but a lower index. Once clients may have switched,
	// it is the index after the last write of the copy.
	DestinationIndex uint64 `json:"destinationIndex"`
	// MayHaveSwitched says that migrate has reported the copy as complete. A later change of the source does not
	// clear it, because the source's keys go on expiring after a switch.
	MayHaveSwitched bool `json:"mayHaveSwitched,omitempty"`
}

// loadState continues from the saved state, if there is one.
func (c *copier) loadState(ctx context.Context) error {
	c.state = state{Source: c.from.identity(), Destination: c.to.identity(), Index: c.startAfter}
	data, err := c.readSaved(ctx, "")
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the state: %w", err)
	}
	var saved state
	if err := strictjson.DecodeFormat(data, &saved, formats.MirrorStateSwitch); err != nil {
		return fmt.Errorf("the state in %s: %w; if it is not the state of this copy, name another", c.stateFile+c.stateKey, err)
	}
	_, savedKeys := splitIdentity(saved.Source) // checkState judges another cluster id
	if _, keys := splitIdentity(c.state.Source); savedKeys != keys || saved.Destination != c.state.Destination {
		return fmt.Errorf("%s is not the state of this copy; remove it, or name another", c.stateFile+c.stateKey)
	}
	c.state, c.copied, c.started = saved, saved.Index, true
	c.setSwitched(saved.MayHaveSwitched)
	return c.loadOrigin(ctx)
}

// splitIdentity returns the cluster id and the prefix of a side. A prefix of v3 is quoted, and so equals none of v2.
func splitIdentity(identity string) (id, prefix string) {
	identity = strings.TrimPrefix(identity, "v3 ")
	prefix = strings.TrimLeft(identity, "0123456789abcdef")
	return strings.TrimSuffix(identity, prefix), prefix
}

// readSaved reads the file or key that has the state's name with a suffix.
func (c *copier) readSaved(ctx context.Context, suffix string) ([]byte, error) {
	switch {
	case c.stateFile != "":
		return os.ReadFile(c.stateFile + suffix)
	case c.stateKey == "":
		return nil, fs.ErrNotExist
	}
	return c.to.readKey(ctx, c.stateKey+suffix)
}

func (c *copier) writeSaved(ctx context.Context, suffix string, data []byte) error {
	switch {
	case c.stateFile != "":
		return durable.WriteFile(c.stateFile+suffix, append(data, '\n'))
	case c.stateKey == "":
		return nil
	}
	return c.to.writeKey(ctx, c.stateKey+suffix, data)
}

// checkState notices a side that has lost data since the state was saved.
func (c *copier) checkState(ctx context.Context) error {
	if err := c.from.identify(ctx); err != nil {
		return err
	}
	index, err := c.from.index(ctx)
	if err != nil {
		return err
	}
	if index < c.startAfter {
		return fmt.Errorf("the source is at revision %d, so --rev is in the future", index)
	}
	reached, err := c.to.index(ctx)
	if err != nil {
		return err
	}
	if reached < c.state.DestinationIndex {
		c.state.Index, c.copied = 0, 0
	}
	return c.checkHistory(ctx, index)
}

// saveState records that all is copied up to index.
func (c *copier) saveState(ctx context.Context, index uint64) error {
	if err := c.claimWritten(ctx); err != nil {
		return err
	}
	c.state.Format.Format, c.state.Index, c.started = formats.MirrorState, index, true
	c.copied, c.gap = index, false
	if c.toV3 {
		c.state.Format.Format = formats.MirrorStateV3
	}
	if c.state.MayHaveSwitched {
		c.state.Format.Format = formats.MirrorStateSwitch
	}
	data, err := json.Marshal(c.state)
	if err == nil {
		err = c.writeSaved(ctx, "", data)
	}
	if err != nil {
		return fmt.Errorf("save the state: %w", err)
	}
	if index == 0 || c.founding != c.savedOrigin.founding { // what is stored may be of another history
		return c.saveOrigin(ctx)
	}
	return nil
}

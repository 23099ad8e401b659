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
	// was founded again has its old id, but a lower index.
	DestinationIndex uint64 `json:"destinationIndex"`
}

// loadState continues from the saved state, if there is one.
func (j *job) loadState(ctx context.Context) error {
	j.state = state{Source: j.from.identity(), Destination: j.to.identity(), Index: j.startAfter}
	data, err := j.readState(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the state: %w", err)
	}
	var saved state
	if err := strictjson.DecodeFormat(data, &saved, formats.MirrorStateV3); err != nil {
		return fmt.Errorf("the state in %s: %w; if it is not the state of this copy, name another", j.stateFile+j.stateKey, err)
	}
	if saved.Source != j.state.Source || saved.Destination != j.state.Destination {
		return fmt.Errorf("%s is not the state of this copy; remove it, or name another", j.stateFile+j.stateKey)
	}
	j.state, j.started = saved, true
	return nil
}

func (j *job) readState(ctx context.Context) ([]byte, error) {
	switch {
	case j.stateFile != "":
		return os.ReadFile(j.stateFile)
	case j.stateKey == "":
		return nil, fs.ErrNotExist
	}
	return j.to.readKey(ctx, j.stateKey)
}

// checkState notices a side that has lost data since the state was saved.
func (j *job) checkState(ctx context.Context) error {
	index, err := j.from.index(ctx)
	if err != nil {
		return err
	}
	if index < j.startAfter {
		return fmt.Errorf("the source is at revision %d, so --rev is in the future", index)
	}
	if index < j.state.Index {
		return fmt.Errorf("the source is at %s %d but was at %d: it has lost data; "+
			"to copy it anyway, remove the state and add --overwrite", j.unit(), index, j.state.Index)
	}
	if index, err = j.to.index(ctx); err == nil && index < j.state.DestinationIndex {
		j.state.Index = 0
	}
	return err
}

// saveState records that all is copied up to index.
func (j *job) saveState(ctx context.Context, index uint64) error {
	j.state.Format.Format, j.state.Index, j.started = formats.MirrorState, index, true
	if j.toV3 {
		j.state.Format.Format = formats.MirrorStateV3
	}
	data, err := json.Marshal(j.state)
	switch {
	case err != nil:
	case j.stateKey != "":
		err = j.to.writeKey(ctx, j.stateKey, data)
	case j.stateFile != "":
		err = durable.WriteFile(j.stateFile, append(data, '\n'))
	}
	if err != nil {
		return fmt.Errorf("save the state: %w", err)
	}
	return nil
}

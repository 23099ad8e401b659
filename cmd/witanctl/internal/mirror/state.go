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
	"github.com/witan-kv/witan/internal/stored"
	"github.com/witan-kv/witan/openapi/client"
)

// stateFormat is the version of a saved state.
const stateFormat = formats.MirrorState

// state records the progress of a copy. If it exists, the destination belongs to this copy and may
// be overwritten.
type state struct {
	stored.Format
	// Source and Destination are each a cluster id followed by a prefix.
	Source      string `json:"source"`
	Destination string `json:"destination"`
	// Index is the source's index up to which all is copied; 0 while that is unknown.
	Index uint64 `json:"index"`
	// DestinationIndex is one that the destination has reached. A cluster that
	// was founded again has its old id, but a lower index.
	DestinationIndex uint64 `json:"destinationIndex"`
}

// isStateKey reports whether a relative key holds the state, and so is not part of the copy.
func (m *mirror) isStateKey(key string) bool {
	return m.stateKey != "" && m.destination.absolute(key) == m.stateKey
}

// loadState continues from the saved state, if there is one.
func (m *mirror) loadState(ctx context.Context) error {
	m.state = state{Source: m.source.clusterID + m.source.prefix, Destination: m.destination.clusterID + m.destination.prefix}
	data, err := m.readState(ctx)
	if errors.Is(err, fs.ErrNotExist) || client.IsMissing(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the state: %w", err)
	}
	var saved state
	if err := stored.DecodeFormat(data, &saved, stateFormat); err != nil {
		return fmt.Errorf("the state in %s: %w; if it is not the state of this copy, name another", m.stateFile+m.stateKey, err)
	}
	if saved.Source != m.state.Source || saved.Destination != m.state.Destination {
		return fmt.Errorf("%s is not the state of this copy; remove it, or name another", m.stateFile+m.stateKey)
	}
	m.state, m.started = saved, true
	return nil
}

func (m *mirror) readState(ctx context.Context) ([]byte, error) {
	switch {
	case m.stateFile != "":
		return os.ReadFile(m.stateFile)
	case m.stateKey == "":
		return nil, fs.ErrNotExist
	}
	r, err := m.destination.client.Get(ctx, m.stateKey, &client.GetOptions{Quorum: true})
	if err != nil {
		return nil, err
	}
	return []byte(r.Node.Value), nil
}

// checkState notices a side that has lost data since the state was saved.
func (m *mirror) checkState(ctx context.Context) error {
	index, err := m.source.index(ctx)
	if err != nil {
		return err
	}
	if index < m.state.Index {
		return fmt.Errorf("the source is at index %d but was at %d: it has lost data; "+
			"to copy it anyway, remove the state and add --overwrite", index, m.state.Index)
	}
	if index, err = m.destination.index(ctx); err == nil && index < m.state.DestinationIndex {
		m.state.Index = 0
	}
	return err
}

// saveState records that all is copied up to index.
func (m *mirror) saveState(ctx context.Context, index uint64) error {
	m.state.Format.Format, m.state.Index, m.started = stateFormat, index, true
	data, err := json.Marshal(m.state)
	switch {
	case err != nil:
	case m.stateKey != "":
		_, err = m.destination.client.Set(ctx, m.stateKey, string(data), nil)
	case m.stateFile != "":
		err = durable.WriteFile(m.stateFile, append(data, '\n'))
	}
	if err != nil {
		return fmt.Errorf("save the state: %w", err)
	}
	return nil
}

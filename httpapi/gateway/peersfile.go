package gateway

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/internal/util/durable"
)

// peersFile is the content of Config.File. The format is etcd's, so a gateway can take over the
// data directory of an etcd proxy.
type peersFile struct {
	PeerURLs []string
	Origin   string `json:",omitempty"` // see Config.Origin; etcd and releases up to 0.11.0 neither write nor read it
}

// SavedPeers returns the peer URLs that a gateway has saved in file, and the Config.Origin that it had. Both are
// empty if the file does not exist.
func SavedPeers(file string) (urls []string, origin string, err error) {
	b, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return nil, "", nil
	}
	if err != nil {
		return nil, "", fmt.Errorf("gateway: %w", err)
	}
	var s peersFile
	if err := json.Unmarshal(b, &s); err != nil {
		return nil, "", fmt.Errorf("gateway: %s is not a list of peer URLs (%w); remove it to begin with --initial-cluster again", file, err)
	}
	return s.PeerURLs, s.Origin, nil
}

// savePeers replaces the file atomically.
func savePeers(file string, peers peersFile) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("gateway: %w", err)
		}
	}()
	b, err := json.Marshal(peers)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return durable.WriteFile(file, b)
}

package coordinate

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/cmd/witanctl/internal/statedir"
	"github.com/witan-kv/witan/internal/util/durable"
)

// machineState is what register --config has last applied, and is kept in a file for its next run.
//
// A restart kills the process, so that the instances stay listed. The cluster cannot tell the next run which of them
// have left the file, or whether a weight is from the old file or from an operator.
type machineState struct {
	Stopped   bool           `json:"stopped"` // the run has deregistered its instances
	Instances []appliedEntry `json:"instances"`
}

// appliedEntry is an instance with its weight in the file.
type appliedEntry struct {
	Dir     string `json:"dir"`
	Address string `json:"address"`
	Weight  int    `json:"weight"`
}

// stateFile returns the file for the runs with one --config and one host.
func stateFile(config string, host advertiseHost) (string, error) {
	config, err := filepath.Abs(config)
	if err != nil {
		return "", err
	}
	name := fmt.Sprintf("register-%.8x.state", sha256.Sum256([]byte(config+"\x00"+string(host))))
	for _, place := range statedir.Places() {
		if err = os.MkdirAll(place, 0o700); err != nil {
			continue
		}
		if err = statedir.Check(place); err == nil {
			return filepath.Join(place, name), nil
		}
	}
	return "", err
}

// loadState returns an empty state for the first run.
func (m *machine) loadState() (state machineState) {
	var data []byte
	var err error
	if m.stateFile, err = stateFile(m.file, m.host); err == nil {
		data, err = os.ReadFile(m.stateFile)
	}
	if err == nil {
		err = json.Unmarshal(data, &state)
	}
	if err != nil && !os.IsNotExist(err) {
		m.app.Warnf("Warning: cannot read the state of the last run, so removed instances and changed weights may go unnoticed: %v", err)
		return machineState{}
	}
	return state
}

func (m *machine) saveState(stopped bool) {
	if m.stateFile == "" {
		return
	}
	state := machineState{Stopped: stopped}
	for key, r := range m.running {
		state.Instances = append(state.Instances, appliedEntry{key.dir, key.address, int(r.appliedWeight.Load())})
	}
	data, _ := json.Marshal(state) // it has only strings and numbers
	if err := durable.WriteFile(m.stateFile, data); err != nil {
		m.app.Warnf("Warning: cannot save the state for the next run: %v", err)
	}
}

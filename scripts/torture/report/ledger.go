package report

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

// entry is one run in the ledger. The ledger is an append-only file with one JSON entry per line.
type entry struct {
	Date        string `json:"date"`                   // end of the run, UTC
	Commit      string `json:"commit"`                 // from which the server was built
	OtherCommit string `json:"other_commit,omitempty"` // of the second binary in a mixed cluster
	Setup
	Seconds      float64            `json:"seconds"`
	Ops          int                `json:"ops"`
	Unknown      int                `json:"unknown"`
	Faults       map[string]int     `json:"faults"`
	Checked      map[string]int     `json:"checked"`
	Figures      map[string]float64 `json:"figures"`
	Violations   []check.Violation  `json:"violations,omitempty"`
	Inconclusive []string           `json:"inconclusive,omitempty"`
	Pass         bool               `json:"pass"`
}

// AppendToLedger appends the run to the ledger at path, with the commits that the server binaries
// report. otherBinary is empty unless the cluster was mixed.
func (r *Report) AppendToLedger(path, binary, otherBinary string) error {
	e := entry{
		Date: time.Now().UTC().Format("2006-01-02 15:04"), Commit: commitOf(binary), Setup: r.Setup,
		Seconds: r.Seconds, Ops: r.Ops, Unknown: r.Unknown, Faults: r.Faults, Checked: r.Checked,
		Figures: r.Figures, Inconclusive: r.Inconclusive, Pass: r.Pass,
	}
	if otherBinary != "" {
		e.OtherCommit = cmp.Or(commitOf(otherBinary), "unknown")
	}
	for _, v := range r.Violations {
		e.Violations = append(e.Violations, check.Violation{Check: v.Check, Detail: v.Detail})
	}
	line, err := json.Marshal(e)
	if err != nil {
		return fmt.Errorf("ledger: %w", err)
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return fmt.Errorf("ledger: %w", err)
	}
	_, err = f.Write(append(line, '\n'))
	return errors.Join(err, f.Close())
}

// commitOf returns the commit that a server prints for --version, or "" if it prints none.
func commitOf(binary string) string {
	text, err := exec.Command(binary, "--version").Output()
	if err != nil {
		return ""
	}
	for line := range strings.Lines(string(text)) {
		if sha, ok := strings.CutPrefix(strings.TrimSpace(line), "Git SHA: "); ok && !strings.Contains(sha, " ") {
			return sha
		}
	}
	return ""
}

// readLedger returns all entries, with scenarios and faults under their current names.
func readLedger(path string) ([]entry, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("ledger: %w", err)
	}
	var runs []entry
	for line := range strings.Lines(string(text)) {
		var e entry
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			return nil, fmt.Errorf("ledger: line %d of %s: %w", len(runs)+1, path, err)
		}
		e.updateNames()
		runs = append(runs, e)
	}
	return runs, nil
}

func (e *entry) updateNames() {
	name, flags, _ := strings.Cut(e.Scenario, " ")
	e.Scenario = strings.TrimSpace(ScenarioName(name) + " " + flags)
	faults := map[string]int{}
	for kind, n := range e.Faults {
		faults[FaultName(kind)] += n
	}
	e.Faults = faults
}

// ScenarioName returns the current name of a scenario that older ledger entries call name. Any
// other name is returned unchanged.
func ScenarioName(name string) string {
	renamed := map[string]string{
		"brim":        "compaction-disk-full",
		"coordinator": "coordinator-kill",
		"decay":       "bit-rot",
		"fsync":       "fsync-error",
		"full":        "disk-full",
		"gap":         "failover",
		"lost":        "disk-loss",
		"members":     "membership",
		"power":       "power-cut",
		"rootwatch":   "root-watch",
		"storm":       "nemesis",
		"upheaval":    "leader-removal",
	}
	return cmp.Or(renamed[name], name)
}

// FaultName is like ScenarioName for kinds and families of faults.
func FaultName(name string) string {
	renamed := map[string]string{
		"decay":   "bit-rot",
		"rot":     "bit-rot",
		"starved": "cpu",
		"thin":    "low-bandwidth",
		"visit":   "join-leave",
	}
	return cmp.Or(renamed[name], name)
}

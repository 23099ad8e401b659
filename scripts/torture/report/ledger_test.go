package report

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/internal/check"
)

func TestLedger(t *testing.T) {
	runs, page := filepath.Join(t.TempDir(), "runs.jsonl"), filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(page, []byte("# Before\n"+tablesBegin+"old\n"+tablesEnd+"After\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	good := New(Setup{Scenario: "storm", Seed: 7, Members: 3, Groups: 4, Kind: "witan"})
	good.CountFault("kill")
	good.CountFault("pause")
	good.Ops, good.Pass = 1200, true
	good.SetFigure("gap worst s", 1.5)
	bad := New(Setup{Scenario: "kill", Seed: 8, Members: 1, Groups: 4, Kind: "witan"})
	bad.CountFault("kill")
	bad.Ops = 300
	bad.Violate(check.Violation{Check: "durable", Detail: "a|b\nc"})
	for _, r := range []*Report{good, bad} {
		if err := r.AppendToLedger(runs, "/bin/true", ""); err != nil {
			t.Fatal(err)
		}
	}
	if err := UpdatePage(page, runs); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"# Before\n" + tablesBegin, tablesEnd + "After\n",
		"| witan, 4 groups | 2 | 0.0 | 1500 | 3 | 1 | kill 2, pause 1 |",
		"| nemesis | witan | 3 × 4 | 7 | 0.0 | 1200 | 2 | gap worst 1.50 s | 0 violations |",
		"**1 violation**: durable: a/b c |",
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
	if strings.Contains(string(text), "old") {
		t.Error("the old table is still there")
	}
}

func TestLedgerNeedsMarks(t *testing.T) {
	page := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(page, []byte("# No marks\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := UpdatePage(page, os.DevNull); err == nil {
		t.Error("a page without markers was accepted")
	}
}

func TestOldAndNewEntriesAreSummed(t *testing.T) {
	ledger := filepath.Join(t.TempDir(), "runs.jsonl")
	old := `{"scenario":"storm --secure","kind":"witan","groups":4,"faults":{"rot":2},"pass":true}` + "\n"
	if err := os.WriteFile(ledger, []byte(old), 0o600); err != nil {
		t.Fatal(err)
	}
	mixed := New(Setup{Scenario: "nemesis", Kind: procs.Witan, Groups: 4})
	mixed.CountFault("bit-rot")
	if err := mixed.AppendToLedger(ledger, "/bin/true", "/bin/true"); err != nil {
		t.Fatal(err)
	}
	runs, err := readLedger(ledger)
	if err != nil {
		t.Fatal(err)
	}
	var tables strings.Builder
	writeTotals(&tables, runs)
	writeRuns(&tables, runs)
	for _, want := range []string{"| bit-rot 3 |", "| nemesis --secure |", "mixed with unknown | nemesis |"} {
		if !strings.Contains(tables.String(), want) {
			t.Errorf("%q is missing in\n%s", want, &tables)
		}
	}
}

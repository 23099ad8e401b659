package report

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/scripts/torture/internal/check"
	"github.com/witan-kv/witan/scripts/torture/internal/history"
)

func TestReportPasses(t *testing.T) {
	for name, c := range map[string]struct {
		fill func(*Report)
		want bool
	}{
		"nothing found":  {func(*Report) {}, true},
		"a violation":    {func(r *Report) { r.Violate(check.Violation{Check: "durable"}) }, false},
		"proves nothing": {func(r *Report) { r.MarkInconclusive("too few") }, false},
		"a part failed": {func(r *Report) {
			p := New(Setup{Scenario: "part"})
			p.Violate(check.Violation{Check: "durable"})
			r.Merge(p)
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := New(Setup{Seed: 7})
			c.fill(r)
			r.Finish(history.NewRecorder(), time.Second)
			if r.Pass != c.want {
				t.Errorf("pass is %t", r.Pass)
			}
		})
	}
}

func TestReportEndsInJSON(t *testing.T) {
	r := New(Setup{Seed: 7})
	for range 3 * maxViolations {
		r.Violate(check.Violation{Check: "durable", Detail: "gone"})
	}
	r.Finish(history.NewRecorder(), time.Second)
	var out bytes.Buffer
	r.Print(&out)
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	var got struct {
		Seed       uint64
		Pass       bool
		Violations []check.Violation
		Checked    map[string]int
	}
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &got); err != nil {
		t.Fatal(err)
	}
	if got.Seed != 7 || got.Pass || len(got.Violations) != maxViolations || got.Checked["violations of durable"] != 3*maxViolations {
		t.Errorf("the line says %+v", got)
	}
}

func TestSuiteShowsItsParts(t *testing.T) {
	suite := New(Setup{Scenario: "quick"})
	for _, name := range []string{"kill", "ttl"} {
		p := New(Setup{Scenario: name, Members: 3, Groups: 4})
		p.CountFault("kill")
		p.CountFault("pause")
		if name == "ttl" {
			p.Violate(check.Violation{Check: "expiry"})
		}
		p.Finish(history.NewRecorder(), 5*time.Second)
		suite.Merge(p)
	}
	var out bytes.Buffer
	suite.PrintTable(&out)
	want := `
| scenario | members × groups | seconds | operations | faults | result |
| ---      | ---              | ---:    | ---:       | ---:   | ---    |
| kill     | 3 × 4            | 5       | 0          | 2      | PASS   |
| ttl      | 3 × 4            | 5       | 0          | 2      | FAIL   |
`
	if !strings.Contains(out.String(), want) {
		t.Errorf("got:\n%s\nwant in it:%s", &out, want)
	}
}

package scenario

import (
	"io"
	"testing"
)

func TestEveryScenarioParses(t *testing.T) {
	for _, s := range All() {
		if err := Parse(s, []string{"--binary", "/bin/sh"}, io.Discard); err != nil {
			t.Errorf("%s: %v", s.shared().name, err)
		}
	}
}

func TestFind(t *testing.T) {
	for asked, want := range map[string]string{"kill": "kill", "storm": "nemesis", "power": "power-cut"} {
		if s := Find(asked); s == nil || s.shared().name != want {
			t.Errorf("Find(%q) is %v, want %s", asked, s, want)
		}
	}
}

func TestPartsInheritFromTheSuite(t *testing.T) {
	suite := newQuick()
	if err := Parse(suite, []string{"--seed", "7", "--binary", "/bin/sh", "--other-binary", "/bin/true"}, io.Discard); err != nil {
		t.Fatal(err)
	}
	suite.Dir = t.TempDir()
	for i, part := range suite.parts() {
		c := part.shared()
		if err := c.inherit(&suite.common, i); err != nil {
			t.Fatal(err)
		}
		mixed := c.Cluster().OtherBinary == "/bin/true"
		if c.Seed != 7+uint64(i) || c.Binary != "/bin/sh" || mixed != (c.Members > 1) {
			t.Errorf("part %d has %+v", i, c.Config)
		}
		if !c.V3 || !c.Uses {
			t.Errorf("part %d leaves out a workload: %+v", i, c.Config)
		}
	}
}

package undo

import "testing"

func TestParseSelection(t *testing.T) {
	for text, want := range map[string]string{
		"7": "7", "7..7": "7", "9,3..5": "3..5,9", "3..9,4,8..12": "3..12",
		"": "", "0": "", "5..3": "", "3..": "", "..3": "", "3...5": "", "3,": "", "-3": "", "9223372036854775808": "",
	} {
		if s, ok := ParseSelection(text); s.String() != want || ok != (want != "") {
			t.Errorf("%q is %q, %v; want %q", text, s, ok, want)
		}
	}
}

func TestSelectLeavesOutTheWritesOfOthers(t *testing.T) {
	s := Select([]Span{{32, 40}, {1, 10}, {11, 30}})
	if s.String() != "10..30,40" || s.Contains(31) || !s.Contains(30) {
		t.Errorf("got %s", s)
	}
}

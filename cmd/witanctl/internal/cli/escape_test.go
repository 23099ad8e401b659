package cli

import "testing"

func TestEscape(t *testing.T) {
	for text, want := range map[string]string{
		"a\tb\r\nc\n\\ \"é\" 👩‍👧 \ufffd": "a\tb\r\nc\n\\ \"é\" 👩‍👧 \ufffd",
		"\x1b]0;title\a":         `\x1b]0;title\a`,
		"old\rnew\b\x00\x7f":     `old\rnew\b\x00\x7f`,
		"\u009b2J \x9b2J \u202e": `\u009b2J \x9b2J \u202e`,
	} {
		if got := Escape(text); got != want {
			t.Errorf("Escape(%q) = %q, want %q", text, got, want)
		}
	}
	if got, want := string(EscapeJSON([]byte("\"é\u009b2J\x7f.\""))), `"é\u009b2J\u007f."`; got != want {
		t.Errorf("EscapeJSON = %q, want %q", got, want)
	}
}

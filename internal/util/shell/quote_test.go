package shell

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"unicode"
)

func TestQuoteGivesOneWord(t *testing.T) {
	words := []string{"", "/a/b", "a b", "it's", "$(echo x)", "`echo x`", "a;b", "*", "~", "=x", "é", "a\nb", "\x1b[2J'1\\", "\xff", "\u202e"}
	script := `printf '%s\0'`
	for _, word := range words {
		script += " " + Quote(word)
	}
	if strings.ContainsFunc(script, func(r rune) bool { return !unicode.IsGraphic(r) }) {
		t.Errorf("%q has a control character", script)
	}
	if _, err := exec.LookPath("bash"); err != nil && os.Getenv("CI") == "" {
		t.Skip(err)
	}
	got, err := exec.Command("bash", "-c", script).Output()
	if want := strings.Join(words, "\x00") + "\x00"; err != nil || string(got) != want {
		t.Errorf("%s printed %q, %v; want %q", script, got, err, want)
	}
}

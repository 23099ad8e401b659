package command

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"golang.org/x/sys/unix"
)

// TestJournal writes to a file that stands for the journal, and to one that does not.
func TestJournal(t *testing.T) {
	open := func() (*os.File, string) {
		f, err := os.Create(filepath.Join(t.TempDir(), "log"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		var st unix.Stat_t
		if err := unix.Fstat(int(f.Fd()), &st); err != nil {
			t.Fatal(err)
		}
		return f, fmt.Sprintf("%d:%d", st.Dev, st.Ino)
	}
	journal, stream := open()
	other, _ := open()
	t.Setenv("JOURNAL_STREAM", stream)
	for _, tt := range []struct {
		f    *os.File
		want string
	}{
		{journal, `^<7>{.*d.*}\n<6>{.*i.*}\n<4>{.*w.*}\n<3>{.*e.*}\n<3>witan: one\n<3>witan: two\n$`},
		{other, `^{.*d.*}\n{.*i.*}\n{.*w.*}\n{.*e.*}\nwitan: one\nwitan: two\n$`},
	} {
		log := NewLogger(tt.f, "debug")
		log.Debug().Msg("d")
		log.Info().Msg("i")
		log.Warn().Msg("w")
		log.Error().Msg("e")
		Report(tt.f, errors.Join(errors.New("one"), errors.New("two")))
		got, err := os.ReadFile(tt.f.Name())
		if err != nil {
			t.Fatal(err)
		}
		if !regexp.MustCompile(tt.want).Match(got) {
			t.Errorf("got %s\nwant %s", got, tt.want)
		}
	}
}

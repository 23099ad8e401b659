package audit

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

func TestRepeatsAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var file bytes.Buffer
		l, err := start(func() (io.WriteCloser, error) { return keptOpen{&file}, nil }, zerolog.Nop())
		if err != nil {
			t.Fatal(err)
		}
		poll := func(user, address, key string) {
			l.RecordPoll(&Entry{Time: time.Now(), User: user, Address: address, Key: key})
		}
		poll("bob", "10.0.0.1:1", "/a")
		poll("alice", "10.0.0.2:1", "/a")
		poll("alice", "10.0.0.1:1", "/b")
		time.Sleep(time.Second)
		for port := range 300 { // for 25 minutes
			poll("alice", fmt.Sprint("10.0.0.1:", port), "/a")
			time.Sleep(5 * time.Second)
		}
		poll("bob", "10.0.0.1:1", "/a") // he was forgotten
		l.Close()

		var got []string
		for line := range bytes.Lines(file.Bytes()) {
			var e Entry
			if err := json.Unmarshal(line, &e); err != nil {
				t.Fatal(err)
			}
			got = append(got, fmt.Sprint(e.User, " ", e.Address, " ", e.Key, " ", e.Repeats))
		}
		want := []string{
			"bob 10.0.0.1:1 /a 0", "alice 10.0.0.2:1 /a 0", "alice 10.0.0.1:1 /b 0", "alice 10.0.0.1:0 /a 0",
			"alice 10.0.0.1:119 /a 119", "alice 10.0.0.1:239 /a 120", "bob 10.0.0.1:1 /a 0", "alice 10.0.0.1:299 /a 60",
		}
		if !slices.Equal(got, want) {
			t.Errorf("the log has %q, want %q", got, want)
		}
	})
}

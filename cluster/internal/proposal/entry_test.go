package proposal

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store/envelope"
)

// note is a command whose operation is a text.
type note struct {
	envelope.Envelope
	Text string
}

type notes struct{}

func (notes) Append(b []byte, n note, id envelope.ID) []byte {
	n.ID = id
	encoded, _ := json.Marshal(n)
	return append(b, encoded...)
}

func (notes) Decode(b []byte) (n note, err error) {
	err = json.Unmarshal(b, &n)
	return n, err
}

func (notes) Envelope(n *note) (envelope.Envelope, bool) { return n.Envelope, n.Text != "" }
func (notes) Bare(e envelope.Envelope) note              { return note{Envelope: e} }
func (notes) Cost(n note) int                            { return len(n.Text) }

func (notes) Check(n *note) error {
	if n.Text == "forbidden" {
		return errors.New("forbidden")
	}
	return nil
}

func entryOf(commands ...note) (entry []byte) {
	for i := range commands {
		entry = appendCommand(notes{}, entry, &commands[i], commands[i].ID, len(commands[i].Text))
	}
	return entry
}

// The estimate of the size must not change the entry.
func TestEntryWithWrongCost(t *testing.T) {
	n := note{Text: strings.Repeat("v", 300)}
	encoded := notes{}.Append(nil, n, n.ID)
	want := append(binary.AppendUvarint([]byte("before"), uint64(len(encoded))), encoded...)
	for _, size := range []int{0, 300, 100_000} {
		if got := appendCommand(notes{}, []byte("before"), &n, n.ID, size); string(got) != string(want) {
			t.Errorf("with a cost of %d the entry is %q", size, got)
		}
	}
}

func TestEntry(t *testing.T) {
	commands := []note{
		{Text: strings.Repeat("v", 300)},
		{},
		{envelope.Envelope{ID: envelope.ID{Origin: 7, Boot: 8, Seq: 9, Settled: 5}}, "a"},
	}
	entry := entryOf(commands...)
	got, err := DecodeEntry(notes{}, entry, nil)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(commands, got); diff != "" {
		t.Errorf("read differs from what was written (-want +got):\n%s", diff)
	}
	whole := 0
	for n := range entry {
		got, err := DecodeEntry(notes{}, entry[:n], nil)
		if err != nil {
			continue
		}
		// A cut between two commands cannot be told from a shorter entry.
		if len(got) != whole {
			t.Errorf("%d bytes of %d: read %d commands", n, len(entry), len(got))
		}
		whole++
	}
	if whole != len(commands) {
		t.Errorf("read without an error after %d cuts, want %d", whole, len(commands))
	}
}

func TestCheckEntry(t *testing.T) {
	const member, boot, highest = 7, 3, 100
	good := note{envelope.Envelope{ID: envelope.ID{Origin: member, Boot: boot, Seq: 2, Settled: 1}}, "a"}
	for name, c := range map[string]struct {
		change func(*note)
		want   string // in the error; "" for none
	}{
		"as it is":        {func(*note) {}, ""},
		"an advance":      {func(n *note) { *n = note{Envelope: envelope.Envelope{Step: int64(envelope.Tick)}} }, ""},
		"the top floor":   {func(n *note) { n.Floor = highest + maxFloorLead }, ""},
		"another member":  {func(n *note) { n.Origin++ }, peer.ErrRelayed.Error()},
		"another start":   {func(n *note) { n.Boot-- }, peer.ErrRelayed.Error()},
		"a bad operation": {func(n *note) { n.Text = "forbidden" }, "forbidden"},
		"no proposer":     {func(n *note) { n.ID = envelope.ID{} }, "names no proposer"},
		"settled":         {func(n *note) { n.Settled = n.Seq }, "settled before"},
		"a high floor":    {func(n *note) { n.Floor = highest + maxFloorLead + 1 }, "a floor of"},
		"a long step":     {func(n *note) { n.Step = int64(envelope.Tick) + 1 }, "the group clock"},
	} {
		second := good
		c.change(&second)
		err := CheckEntry(notes{}, entryOf(good, second), member, boot, highest)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

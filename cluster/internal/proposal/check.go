package proposal

import (
	"errors"
	"fmt"
	"math"

	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store/envelope"
)

// maxFloorLead is how far the floor of a command may be above the highest index on this member.
// It is generous because this member may lag far behind in some group. Even in steps of this size
// it takes billions of proposals to use up the indexes.
const maxFloorLead = 1 << 32

// CheckEntry validates an entry that another member forwards to this one. It must be called before
// the entry gets into the log, because every replica has to apply what is there.
//
// member and bootCount identify the sender's process. highest is the highest index on this member
// in any group. The error is peer.ErrRelayed if a command is not the sender's own.
func CheckEntry[C any](codec Codec[C], entry []byte, member, bootCount, highest uint64) error {
	commands, err := DecodeEntry(codec, entry, nil)
	if err != nil {
		return err
	}
	for i := range commands {
		if err := checkCommand(codec, &commands[i], member, bootCount, highest); err != nil {
			return err
		}
	}
	return nil
}

func checkCommand[C any](codec Codec[C], cmd *C, member, bootCount, highest uint64) error {
	e, hasOperation := codec.Envelope(cmd)
	if e.Origin != 0 && (e.Origin != member || e.Boot != bootCount) {
		// With another member's id, a sender could declare all future commands of that member settled.
		return peer.ErrRelayed
	}
	if err := codec.Check(cmd); err != nil {
		return err
	}
	switch {
	case e.Origin == 0 && hasOperation:
		return errors.New("a command that names no proposer")
	case e.Settled >= e.Seq && e.Origin != 0:
		return fmt.Errorf("proposal %d is settled before it is made", e.Seq)
	case e.Floor > min(highest, math.MaxInt64)+maxFloorLead:
		return fmt.Errorf("a floor of %d, where %d is the highest index", e.Floor, highest)
	case e.Step > envelope.StepLimit(e):
		return fmt.Errorf("the group clock goes on by %d ns at once", e.Step)
	}
	return nil
}

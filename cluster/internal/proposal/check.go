package proposal

import (
	"errors"
	"fmt"
	"math"

	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store"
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
func CheckEntry(entry []byte, member, bootCount, highest uint64) error {
	commands, err := DecodeEntry(entry, nil)
	if err != nil {
		return err
	}
	for i := range commands {
		if err := checkCommand(&commands[i], member, bootCount, highest); err != nil {
			return err
		}
	}
	return nil
}

func checkCommand(cmd *store.Command, member, bootCount, highest uint64) error {
	switch {
	case cmd.Origin != 0 && (cmd.Origin != member || cmd.Boot != bootCount):
		// With another member's id, a sender could declare all future commands of that member settled.
		return peer.ErrRelayed
	case cmd.Old && !cmd.IsDeep():
		return errors.New("a command of an earlier version")
	case !cmd.Old && cmd.Check() != nil:
		return cmd.Check()
	case cmd.Origin == 0 && cmd.Op != store.OpAdvance && cmd.Op != store.OpTick:
		return errors.New("a command that names no proposer")
	case cmd.Settled >= cmd.Seq && cmd.Origin != 0:
		return fmt.Errorf("proposal %d is settled before it is made", cmd.Seq)
	case cmd.Floor > min(highest, math.MaxInt64)+maxFloorLead:
		return fmt.Errorf("a floor of %d, where %d is the highest index", cmd.Floor, highest)
	case cmd.Step > int64(store.Tick):
		return fmt.Errorf("the group clock goes on by %d ns at once", cmd.Step)
	}
	return nil
}

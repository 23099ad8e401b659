package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/store"
)

// What is in a log must be carried out by every replica, for ever. So what another member proposes is looked at
// before it gets there.

// floorLeap is how far the floor of a proposal may be above all that this member has seen. Groups that
// this member lags behind in may be far ahead; nobody lives to see an index go to its end in such steps.
const floorLeap = 1 << 32

// CheckProposal implements peer.Replicas.
func (r replicas) CheckProposal(shard, member uint64, c *peer.Claim, command []byte) error {
	if shard == metaShard {
		return checkMetaCommand(command)
	}
	commands, err := readEntry(command, nil)
	if err != nil {
		return err
	}
	seen := r.n.frontier()
	for i := range commands {
		if err := checkProposed(&commands[i], member, c.Boots, seen); err != nil {
			return err
		}
	}
	return nil
}

// checkProposed checks a command that a member proposes, which was started boots times. In another's name it could
// make everything void that that one proposes later.
func checkProposed(cmd *store.Command, member, boots, seen uint64) error {
	switch {
	case cmd.Origin != 0 && (cmd.Origin != member || cmd.Boot != boots):
		return peer.ErrRelayed
	case cmd.Old:
		return errors.New("a command of an earlier version")
	case cmd.Check() != nil:
		return cmd.Check()
	case cmd.Origin == 0 && cmd.Op != store.OpAdvance && cmd.Op != store.OpTick:
		return errors.New("a command that names no proposer")
	case cmd.Settled >= cmd.Seq && cmd.Origin != 0:
		return fmt.Errorf("proposal %d is settled before it is made", cmd.Seq)
	case cmd.Floor > min(seen, math.MaxInt64)+floorLeap:
		return fmt.Errorf("a floor of %d, where %d is the highest index", cmd.Floor, seen)
	case cmd.Step > int64(store.Tick):
		return fmt.Errorf("the group clock goes on by %d ns at once", cmd.Step)
	}
	return nil
}

func checkMetaCommand(data []byte) error {
	var cmd metaCommand
	if err := json.Unmarshal(data, &cmd); err != nil {
		return err
	}
	switch cmd.Op {
	case opAdd, opUpdate:
		return checkPeerURLs(cmd.PeerURLs)
	case opPublish, opRemove, opClaim, opReached, opAuthChange, opAuthSeen, opAuthSeed:
		return nil
	}
	return fmt.Errorf("the unknown operation %q", cmd.Op)
}

package cluster

import (
	"encoding/json"
	"fmt"

	"github.com/witan-kv/witan/cluster/internal/proposal"
	"github.com/witan-kv/witan/cluster/internal/raftlog"
	"github.com/witan-kv/witan/cluster/peer"
)

// CheckProposal implements peer.Replicas.
func (r replicas) CheckProposal(shard, member uint64, c *peer.Claim, command []byte) error {
	if shard == raftlog.MetaShard {
		return checkMetaCommand(command)
	}
	return proposal.CheckEntry(command, member, c.Boots, r.n.keys.Frontier())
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

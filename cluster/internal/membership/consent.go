package membership

import (
	"context"
	"fmt"
	"strings"

	"github.com/witan-kv/witan/cluster/peer"
)

// A process that adds itself receives all keys, and its death can cost the quorum. Its own flags must not be enough
// for that, because a test machine may have a copy of production's. So the cluster's settings must allow it too.
// This prevents mistakes, not attacks: only TLS protects the peer port.

// checkConsent returns an error unless the process may add itself at a peer URL that the cluster does not know.
func (m *Manager) checkConsent(ctx context.Context, req *peer.JoinRequest) error {
	if m.AdmitsAll || req.SharesToken {
		return nil
	}
	urls := strings.Join(req.PeerURLs, ",")
	cure := fmt.Sprintf("if this is the right cluster, add the member first (witanctl member add NAME %s), "+
		"or run the cluster's members with --initial-cluster-state=auto too", urls)
	if m.Token != "" {
		shares, err := m.showsToken(ctx, req.PeerURLs)
		if err != nil {
			return fmt.Errorf("cluster: cannot reach the new member to compare its --initial-cluster-token (%w); %s", err, cure)
		}
		if shares {
			return nil
		}
	}
	return &peer.RefusedError{Reason: fmt.Sprintf("no member has the peer URLs %s, and this cluster does not let members add themselves; %s", urls, cure)}
}

// showsToken reports whether the process that waits at the URLs has this member's token. Release 0.12.0 does not send
// SharesToken, but the member ID that a waiting process shows follows from its token.
func (m *Manager) showsToken(ctx context.Context, urls PeerURLs) (_ bool, err error) {
	for _, u := range urls {
		var d peer.Description
		if d, err = m.describeJoiner(ctx, u); err == nil {
			return d.Member == MemberID(urls, m.Token), nil
		}
	}
	return false, err
}

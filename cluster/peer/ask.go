package peer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
)

// maxAnswer bounds what is read from a peer before it is known to be one.
const maxAnswer = 1 << 20

// What /members says beside its body: whose cluster it is, as in etcd, which
// member answers, and whether that one has caught up with its cluster before.
const (
	headerClusterID = "X-Etcd-Cluster-Id"
	headerMember    = "X-Witan-Member"
	headerRunning   = "X-Witan-Running"
)

// Description is what a member says of its cluster.
type Description struct {
	Cluster string // its id, as Target writes it
	Running bool   // the member has caught up with it before, so it exists
	Members []Member
}

// Ask reads /members of the peer port at a URL.
func (d Dialer) Ask(ctx context.Context, peerURL string) (Description, error) {
	resp, err := d.getMembers(ctx, peerURL)
	if err != nil {
		return Description{}, err
	}
	defer resp.Body.Close()
	said := Description{Cluster: resp.Header.Get(headerClusterID), Running: resp.Header.Get(headerRunning) != ""}
	if err := json.NewDecoder(http.MaxBytesReader(nil, resp.Body, maxAnswer)).Decode(&said.Members); err != nil {
		return Description{}, fmt.Errorf("peer: members of %s: %w", peerURL, err)
	}
	return said, nil
}

// WhoRuns returns the ids, as Target writes them, of the cluster and the member
// that serve the peer port at a URL. They are empty if it is no member of witan's.
func (d Dialer) WhoRuns(ctx context.Context, peerURL string) (cluster, member string, err error) {
	resp, err := d.getMembers(ctx, peerURL)
	if err != nil {
		return "", "", err
	}
	defer resp.Body.Close()
	return resp.Header.Get(headerClusterID), resp.Header.Get(headerMember), nil
}

func (d Dialer) getMembers(ctx context.Context, peerURL string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, peerURL+"/members", nil)
	if err != nil {
		return nil, fmt.Errorf("peer: %w", err)
	}
	resp, err := d.do(req)
	if err != nil {
		return nil, fmt.Errorf("peer: %w", err)
	}
	return resp, nil
}

package peer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
)

// maxResponse limits the body of an unauthenticated response, in bytes.
const maxResponse = 1 << 20

// Response headers of /members. The first one is etcd's.
const (
	headerClusterID = "X-Etcd-Cluster-Id"
	headerMember    = "X-Witan-Member"
	headerRunning   = "X-Witan-Running"
	headerData      = "X-Witan-Data"
	headerGroups    = "X-Witan-Groups"
	headerInSync    = "X-Witan-In-Sync"
	headerDisputed  = "X-Witan-Disputed"
	headerUnused    = "X-Witan-Unused"
	headerAdmitsAll = "X-Witan-Admits-All"
	headerTokenHash = "X-Witan-Token-Hash" //nolint:gosec // the name of a header
)

// Data says what the data directory of a process holds. It is empty if the process does not say.
type Data string

// The values of Data.
const (
	DataNone     Data = "none"     // nothing: the process may take part in a bootstrap
	DataUnread   Data = "unread"   // it has not opened its stores yet
	DataRestored Data = "restored" // a backup or a survivor's data, from which no cluster has run yet
	DataSome     Data = "some"     // the data of a cluster that has run
)

// Member is a member as /members on the peer port shows it (docs/internals/v2-contract.md §4.1).
type Member struct {
	ID         uint64   `json:"id"`
	PeerURLs   []string `json:"peerURLs"`
	Name       string   `json:"name,omitempty"`
	ClientURLs []string `json:"clientURLs,omitempty"`
	IsLearner  bool     `json:"isLearner,omitempty"`
}

// Description is a member's view of its cluster.
type Description struct {
	Cluster string   // its id, as Target writes it
	Running bool     // see Info.Running
	Members []Member // none if the process waits for a cluster (NewWaitingServer)

	// These are zero if the server does not send them.
	Member   uint64 // the one that Data is about
	Founding uint64
	Groups   int
	Data     Data
	InSync   bool // see Info.InSync
	Disputed bool // see Info.Disputed
	Unused   bool // see Info.Unused

	AdmitsAll bool   // see Info.AdmitsAll
	TokenHash uint64 // see Info.TokenHash
	Supported int    // see Release.Supported
}

// Describe reads /members from the peer port at a URL.
func (d Dialer) Describe(ctx context.Context, peerURL string) (Description, error) {
	resp, err := d.getMembers(ctx, peerURL)
	if err != nil {
		return Description{}, err
	}
	defer resp.Body.Close()
	return d.readDescription(resp, peerURL)
}

func (d Dialer) readDescription(resp *http.Response, peerURL string) (Description, error) {
	h := resp.Header
	desc := Description{Cluster: h.Get(headerClusterID), Running: h.Get(headerRunning) != "", Data: Data(h.Get(headerData))}
	if desc.Data != "" {
		desc.Member, _ = parseTarget(h.Get(headerMember))
		d.Ranks.Hear(desc.Member, h.Get(headerRank))
	}
	desc.InSync = h.Get(headerInSync) != ""
	desc.Disputed = h.Get(headerDisputed) != ""
	desc.Unused = h.Get(headerUnused) != ""
	desc.AdmitsAll = h.Get(headerAdmitsAll) != ""
	desc.TokenHash, _ = parseTarget(h.Get(headerTokenHash))
	desc.Supported = releaseOf(h).Supported
	desc.Founding, _ = parseTarget(h.Get(headerBootstrapID))
	desc.Groups, _ = strconv.Atoi(h.Get(headerGroups))
	if resp.StatusCode == http.StatusServiceUnavailable && desc.Data == DataNone {
		return desc, nil
	}
	if resp.StatusCode != http.StatusOK {
		return Description{}, fmt.Errorf("peer: members of %s: %w", peerURL, unexpectedResponse(resp))
	}
	if err := json.NewDecoder(http.MaxBytesReader(nil, resp.Body, maxResponse)).Decode(&desc.Members); err != nil {
		return Description{}, fmt.Errorf("peer: members of %s: %w", peerURL, err)
	}
	return desc, nil
}

// Identify returns the ids of the cluster and of the member that serve a peer URL, formatted by
// Target. An id is empty if the server does not send it.
func (d Dialer) Identify(ctx context.Context, peerURL string) (cluster, member string, err error) {
	resp, err := d.getMembers(ctx, peerURL)
	if err != nil {
		return "", "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return "", "", nil
	}
	return resp.Header.Get(headerClusterID), resp.Header.Get(headerMember), nil
}

func (d Dialer) getMembers(ctx context.Context, peerURL string) (*http.Response, error) {
	resp, err := d.do(ctx, http.MethodGet, peerURL, "/members", nil)
	if err != nil {
		return nil, fmt.Errorf("peer: %w", err)
	}
	return resp, nil
}

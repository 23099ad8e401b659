package client

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/util/unixsocket"
	"github.com/witan-kv/witan/openapi/client/api"
)

// ErrNoClientURLs says that no member advertises a client URL that [Client.Sync] can use.
var ErrNoClientURLs = errors.New("no member advertises a usable client URL")

// Member is one server of the cluster. Name and ClientURLs are empty until it has started.
type Member struct {
	ID         string   `json:"id"`
	Name       string   `json:"name"`
	PeerURLs   []string `json:"peerURLs"`
	ClientURLs []string `json:"clientURLs"`
	IsLearner  bool     `json:"isLearner,omitempty"` // it serves clients, but does not vote
}

// Members lists the members.
func (c *Client) Members(ctx context.Context) ([]Member, error) {
	var list struct{ Members []Member }
	_, err := c.call(ctx, generated(api.NewListMembersRequest(anyEndpoint)), &list)
	return list.Members, err
}

// Leader returns the leader.
func (c *Client) Leader(ctx context.Context) (Member, error) {
	var m Member
	_, err := c.call(ctx, generated(api.NewGetLeaderRequest(anyEndpoint)), &m)
	return m, err
}

// AddMember adds a member, which is to be started afterwards.
func (c *Client) AddMember(ctx context.Context, peerURLs []string) (Member, error) {
	var m Member
	_, err := c.call(ctx, generated(api.NewAddMemberRequest(anyEndpoint, api.AddMemberJSONRequestBody{PeerURLs: peerURLs})), &m)
	return m, err
}

// UpdateMember changes the peer URLs of a member.
func (c *Client) UpdateMember(ctx context.Context, id string, peerURLs []string) error {
	_, err := c.call(ctx, generated(api.NewUpdateMemberRequest(anyEndpoint, id, api.UpdateMemberJSONRequestBody{PeerURLs: peerURLs})), nil)
	return err
}

// RemoveMember removes a member. If it was removed before, [Error.Status] is 410.
func (c *Client) RemoveMember(ctx context.Context, id string) error {
	_, err := c.call(ctx, generated(api.NewRemoveMemberRequest(anyEndpoint, id)), nil)
	return err
}

// Sync replaces the endpoints by the client URLs that the members advertise.
// The endpoint in use stays in use if it is among them. A client that uses
// TLS takes no http URLs. The client keeps its Unix sockets and takes no others,
// which may be on other machines. Do not call Sync behind a gateway or a load balancer.
func (c *Client) Sync(ctx context.Context) error {
	members, err := c.Members(ctx)
	if err != nil {
		return err
	}
	current := c.endpointURLs()[0]
	urls := slices.DeleteFunc(c.Endpoints(), func(u string) bool { return !unixsocket.HasScheme(u) })
	for _, m := range members {
		for _, u := range m.ClientURLs {
			if strings.HasPrefix(u, "https://") || strings.HasPrefix(u, "http://") && !unixsocket.Secure(current) {
				urls = append(urls, u)
			}
		}
	}
	if len(urls) == 0 {
		return ErrNoClientURLs
	}
	first := max(slices.Index(urls, current.String()), 0)
	return c.SetEndpoints(slices.Concat(urls[first:], urls[:first]))
}

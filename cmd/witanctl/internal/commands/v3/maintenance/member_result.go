package maintenance

import (
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/cmd/witanctl/internal/commands/v3/output"
)

// memberResponse is any response of the service Cluster.
type memberResponse interface {
	output.Response
	GetMembers() []*pb.Member
}

// memberResult lists the members of a response.
func memberResult(app *cli.App, r memberResponse) output.Result {
	result := output.Result{Message: r, Heading: []string{"ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER"}}
	for _, m := range r.GetMembers() {
		state := "started"
		if m.Name == "" {
			state = "unstarted"
		}
		result.Rows = append(result.Rows, cells(hexID(m.ID), state, m.Name, strings.Join(m.PeerURLs, ","), strings.Join(m.ClientURLs, ","), m.IsLearner))
	}
	if app.Hex {
		result.JSON = withHexIDs(r)
	}
	result.Fields = func(p *output.Printer) {
		p.Header(r.GetHeader())
		for _, m := range r.GetMembers() {
			p.ID("ID", m.ID)
			p.Field("Name", m.Name)
			for _, url := range m.PeerURLs {
				p.Field("PeerURL", url)
			}
			for _, url := range m.ClientURLs {
				p.Field("ClientURL", url)
			}
			p.Field("IsLearner", m.IsLearner)
			p.Linef("")
		}
	}
	return result
}

func hexID(id uint64) string { return strconv.FormatUint(id, 16) }

// These are for --hex, with which ids are strings. Readers of JSON round large numbers.
// An outer field hides the one of the same name in the embedded message.
type (
	hexHeader struct {
		ClusterID string `json:"cluster_id"`
		MemberID  string `json:"member_id"`
		*pb.ResponseHeader
	}
	hexMember struct {
		ID string `json:"ID"`
		*pb.Member
	}
	hexMembers struct {
		Header  hexHeader   `json:"header"`
		Member  *hexMember  `json:"member,omitempty"`
		Members []hexMember `json:"members"`
	}
)

func withHexIDs(r memberResponse) hexMembers {
	header := r.GetHeader()
	doc := hexMembers{Header: hexHeader{hexID(header.GetClusterId()), hexID(header.GetMemberId()), header}}
	if added, ok := r.(*pb.MemberAddResponse); ok {
		doc.Member = &hexMember{hexID(added.Member.GetID()), added.Member}
	}
	for _, m := range r.GetMembers() {
		doc.Members = append(doc.Members, hexMember{hexID(m.ID), m})
	}
	return doc
}

package bootstrap

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/internal/formats"
)

func TestWhyNotEmpty(t *testing.T) {
	id := &datadir.Identity{ClusterID: 0xc, Groups: 4}
	says := func(cluster string, member uint64, groups int, data peer.Data) response {
		return response{Description: peer.Description{Cluster: cluster, Member: member, Groups: groups, Data: data}}
	}
	for name, tc := range map[string]struct {
		response
		want string // "" if it counts as empty
	}{
		"empty":                    {says("c", 2, 4, peer.DataNone), ""},
		"etcd with the same flags": {says("c", 0, 0, ""), "other than witan"},
		"down":                     {response{err: syscall.ECONNREFUSED}, "connection refused"},
		"restored":                 {says("d", 7, 4, peer.DataRestored), "restored backup"},
		"starting":                 {says("c", 2, 4, peer.DataUnread), "opening its data"},
		"with keys":                {says("c", 2, 4, peer.DataSome), "holds data"},
		"a word of a later build":  {says("c", 2, 4, "archived"), "holds data"},
		"another token":            {says("d", 7, 4, peer.DataNone), "other settings"},
		"another number of groups": {says("c", 2, 1, peer.DataNone), "other settings"},
		"another founder":          {says("c", 3, 4, peer.DataNone), "another member"},
		"no witan":                 {says("", 0, 0, ""), "other than witan"},
	} {
		why, help := whyNotEmpty(id, 2, &tc.response)
		if !strings.Contains(why, tc.want) || (why == "") != (tc.want == "") || (help == "") != (why == "") {
			t.Errorf("%s: %q, %q; want %q", name, why, help, tc.want)
		}
	}
}

func TestOutdatedClusterIsNotAskedToAddAMember(t *testing.T) {
	var asked atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/join" {
			asked.Store(true)
		}
		w.Header().Set("X-Witan-Release", fmt.Sprint("supported=", formats.ClusterOldestPeer-1))
		fmt.Fprint(w, "[]")
	}))
	defer server.Close()
	c := Config{DataDir: t.TempDir()}
	described, err := c.Dialer.Describe(t.Context(), server.URL)
	if err != nil {
		t.Fatal(err)
	}
	_, err = c.requestJoin(t.Context(), []response{{url: server.URL, Description: described}}, peer.JoinRequest{Add: true})
	if !errors.Is(err, peer.ErrOutdatedRelease) || asked.Load() {
		t.Errorf("asked is %v: %v", asked.Load(), err)
	}
}

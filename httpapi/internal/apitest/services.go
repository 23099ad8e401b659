package apitest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store/v3kv"
)

// PutService puts a key below /services in v3.
func PutService(t *testing.T, space v3kv.Space, key, value string, lease int64) (revision int64) {
	t.Helper()
	resp, err := space.Put(t.Context(), &pb.PutRequest{Key: []byte("/services" + key), Value: []byte(value), Lease: lease})
	if err != nil {
		t.Fatal(err)
	}
	return resp.Header.Revision
}

// ListBothAPIs returns a listing, and its instances and skipped keys with their APIs, or the status of a failure.
func ListBothAPIs(t *testing.T, address, target string, headers ...string) (l service.Listing, line string) {
	t.Helper()
	resp, body := Request(t, address, "GET", "/v2/services"+target, "", headers...)
	if resp.StatusCode != http.StatusOK {
		return l, fmt.Sprint(resp.StatusCode)
	}
	var one service.Service
	if json.Unmarshal([]byte(body), &l) != nil || json.Unmarshal([]byte(body), &one) != nil {
		t.Fatal(body)
	}
	var words []string
	for _, s := range append(l.Services, one) {
		for _, in := range s.Instances {
			words = append(words, in.API+":"+s.Name+"/"+in.ID)
		}
	}
	for _, s := range l.Skipped {
		words = append(words, "!"+s.API+":"+s.Key)
	}
	return l, strings.Join(words, " ")
}

package v3json

import (
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

func TestOnlyErrorsOfBytesFieldsMentionBase64(t *testing.T) {
	for put, want := range map[string]bool{
		`{"key":"color"}`:                                       true,
		`{"key":"aw==","value":"light blue"}`:                   true,
		`{"value":8080}`:                                        true,
		`{"value":"` + strings.Repeat("long text ", 100) + `"}`: true,
		`{"lease":"): invalid value for bytes field key"}`:      false,
		`{"key"}`: false,
	} {
		err := unmarshal([]byte(`{"success":[{"request_put":`+put+`}]}`), new(pb.TxnRequest))
		if err == nil || strings.Contains(err.Error(), "base64") != want {
			t.Errorf("%.50s: got %v", put, err)
		}
	}
}

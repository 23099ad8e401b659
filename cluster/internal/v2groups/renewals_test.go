package v2groups

import (
	"reflect"
	"testing"

	"github.com/witan-kv/witan/store"
)

func TestOutcomeOfARenewalArrivesWhole(t *testing.T) {
	node := &store.Node{Key: store.ParseKey("/a/\xff"), Value: "\xfe", CreatedIndex: 1, ModifiedIndex: 7, HasTTL: true, Expiration: 1 << 62, TTL: 3}
	for _, want := range []store.Result{
		{Index: 8, Event: &store.Event{Action: store.ActionUpdate, Index: 7, Refresh: true, Node: node, Prev: &store.Node{Key: node.Key, Dir: true}}},
		{Index: 8, Err: &store.Error{Code: store.CodeKeyNotFound, Cause: "/\xff", Index: 8}},
	} {
		if got, err := (renewals{}).Decode(renewals{}.Encode(want)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	}
}

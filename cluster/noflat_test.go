package cluster

import (
	"errors"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/internal/refusal"
)

// Clients are sent elsewhere only if another member may have the flat group.
func TestNoFlatDeclines(t *testing.T) {
	for version, want := range map[int]bool{formats.ClusterGroups - 1: false, formats.ClusterGroups: true} {
		err := noFlat(UpgradeStatus{Cluster: version})
		if _, declined := errors.AsType[*refusal.Error](err); declined != want || status.Code(err) != codes.Unavailable {
			t.Errorf("version %d: %v, declined: %v", version, err, declined)
		}
	}
}

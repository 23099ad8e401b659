package groupset

import (
	"errors"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/internal/upgrade"
	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/formats"
)

// Clients are sent elsewhere only if another member may have the v3 group.
func TestNoV3Declines(t *testing.T) {
	for version, want := range map[int]bool{formats.ClusterGroups - 1: false, formats.ClusterGroups: true} {
		err := noV3(upgrade.Status{Cluster: version})
		if _, declined := errors.AsType[*apierror.Error](err); declined != want || status.Code(err) != codes.Unavailable {
			t.Errorf("version %d: %v, declined: %v", version, err, declined)
		}
	}
}

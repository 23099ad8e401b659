package bootstrap

import (
	"context"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

// A process that has learned of a cluster must not found one when the others stop responding. They
// would refuse that identity for ever.
func TestJoinOrFoundRemembersCluster(t *testing.T) {
	cfg := Config{
		Name: "b", PeerURLs: []string{"http://127.0.0.1:2"}, Groups: 1,
		InitialCluster: []Peer{{"a", []string{"http://127.0.0.1:1"}}, {"b", []string{"http://127.0.0.1:2"}}},
		DataDir:        t.TempDir(), ReplaceLostSelf: true, Waiting: func(string) {}, Log: zerolog.New(zerolog.NewTestWriter(t)),
	}
	if id, err := cfg.JoinOrFound(t.Context()); err != nil || id == nil {
		t.Fatalf("founding without responses: %v", err)
	}
	cfg.ClusterExists = true
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if id, err := cfg.JoinOrFound(ctx); err == nil {
		t.Errorf("founded a cluster as %x", id.MemberID)
	}
}

package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/internal/testutil/poll"
)

func TestGatewayKeepsItsListWhileItsSettingsStay(t *testing.T) {
	const first, second = "--initial-cluster=a=http://a:1,b=http://b:1", "--initial-cluster=c=http://c:1"
	for _, tt := range []struct {
		runs []string // the first has saved the list
		kept bool
	}{
		{[]string{first, first + " --name=renamed"}, true},
		{[]string{first, "--initial-cluster=b=http://b:1,a=http://a:1"}, true},
		{[]string{first, ""}, true},
		{[]string{first, "", first}, true},
		{[]string{first, "", second}, false},
		{[]string{first, second}, false},
		{[]string{"", first}, false},
		{[]string{first, "--join=a"}, false},
		{[]string{"--join=a", "--join=b"}, false},
		{[]string{"--discovery=http://d:1/x", "--discovery=http://d:1/y"}, false},
		{[]string{"--discovery-srv=a", "--discovery-srv=b"}, false},
		{[]string{"--discovery-srv=a", "--discovery-srv=a --discovery-srv-name=b"}, false},
	} {
		dir := t.TempDir()
		var saved savedMembers
		for _, flags := range tt.runs {
			c, _, err := config.Parse(append(strings.Fields(flags), "--proxy=on", "--data-dir", dir), nil)
			if err != nil {
				t.Fatal(err)
			}
			s := service{cfg: &c}
			if saved, err = s.savedMembers(); err != nil {
				t.Fatal(err)
			}
			saveList(t, dir, map[string]any{"PeerURLs": []string{"http://saved:1"}, "Origin": saved.origin})
		}
		if kept := saved.urls != nil; kept != tt.kept {
			t.Errorf("%q: the list is kept: %v", tt.runs, kept)
		}
	}
}

func saveList(t *testing.T, dir string, list map[string]any) {
	t.Helper()
	path := filepath.Join(dir, "proxy", "cluster")
	touch(t, path)
	text, err := json.Marshal(list)
	if err == nil {
		err = os.WriteFile(path, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestGatewayFollowsChangedSettings(t *testing.T) {
	var members []*process
	var peers []string
	for range 2 {
		flags := slices.Concat(peerFlags(t, "a"), clientFlags(t))
		members, peers = append(members, startProcess(t, t.TempDir(), flags...)), append(peers, flags[3])
	}
	dir := t.TempDir()
	leadsTo := func(list string, want *process) {
		t.Helper()
		g := startProcess(t, dir, "--proxy=on", "--data-dir", dir, "--initial-cluster", list)
		defer g.Kill()
		poll.Until(t, "the gateway has saved its list", func() bool {
			text, _ := os.ReadFile(filepath.Join(dir, "proxy", "cluster"))
			return strings.Contains(string(text), "Origin") && len(endpointsOf(t, g.url)) > 0
		})
		if got := endpointsOf(t, g.url); !slices.Equal(got, []string{want.url}) {
			t.Fatalf("with %s, the endpoints are %q, want %s", list, got, want.url)
		}
	}
	saveList(t, dir, map[string]any{"PeerURLs": peers[:1]}) // as 0.11.0 writes it
	leadsTo("gone="+freeURL(t), members[0])
	leadsTo("a="+peers[1], members[1])
}

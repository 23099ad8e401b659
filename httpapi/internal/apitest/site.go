package apitest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/store"
)

// Site is a member whose writes over HTTP a test can interfere with.
type Site struct {
	*cluster.Node
	T           *testing.T
	Address     string
	BeforeWrite func() error // optional: runs before each write of v2 over HTTP, and may reject it
}

// StartSite starts a member and its server, and waits for its v3 key space.
func StartSite(t *testing.T, o clustertest.Options, c httpapi.Config) *Site {
	s := &Site{Node: clustertest.Start(t, o).Nodes[0], T: t}
	AwaitV3(t, s.Node)
	c.Now = time.Now
	s.Address = Serve(t, s, c)
	return s
}

// Do calls BeforeWrite, and then the member.
func (s *Site) Do(ctx context.Context, cmd store.Command, seen uint64) (cluster.Answer, error) {
	if s.BeforeWrite != nil {
		if err := s.BeforeWrite(); err != nil {
			return cluster.Answer{}, err
		}
	}
	return s.Node.Do(ctx, cmd, seen)
}

// Try makes one batch of v2, and returns its index. "/k=v" sets a key, and "-/k" deletes a key or a directory.
func (s *Site) Try(ops ...string) (string, error) {
	batch := store.Command{Op: store.OpBatch}
	for _, op := range ops {
		key, value, _ := strings.Cut(op, "=")
		cmd := store.Command{Op: store.OpSet, Key: store.ParseKey(key), Value: value}
		if key[0] == '-' {
			cmd = store.Command{Op: store.OpDelete, Key: store.ParseKey(key[1:]), Dir: true, Recursive: true}
		}
		batch.Batch = append(batch.Batch, cmd)
	}
	a, err := s.Node.Do(s.T.Context(), batch, 0)
	return fmt.Sprint(a.Index), err
}

// Write is like Try, but an error fails the test.
func (s *Site) Write(ops ...string) string {
	s.T.Helper()
	index, err := s.Try(ops...)
	if err != nil {
		s.T.Errorf("%v: %v", ops, err)
	}
	return index
}

// Expect is like the function Expect for a request without a body, and returns the response's body.
func (s *Site) Expect(line string, status int, text string, headers ...string) string {
	s.T.Helper()
	_, body := Expect(s.T, s.Address, line, "", status, text, headers...)
	return body
}

// Tree returns all nodes of v2. A directory has the value "/".
func (s *Site) Tree() map[string]string {
	a, err := s.Get(s.T.Context(), cluster.Read{Recursive: true, Quorum: true})
	if err != nil {
		s.T.Fatal(err)
	}
	defer a.Tree.Close()
	nodes := map[string]string{}
	for e, _ := a.Tree.Next(); e != nil; e, _ = a.Tree.Next() {
		nodes[e.Node.Key.String()] = e.Node.Value
		if e.Node.Dir {
			nodes[e.Node.Key.String()] = "/"
		}
	}
	return nodes
}

// ExpectTree fails unless Tree returns want.
func (s *Site) ExpectTree(want map[string]string) {
	s.T.Helper()
	if got := s.Tree(); !maps.Equal(got, want) {
		s.T.Fatalf("the keys are %.500s, want %.500s", fmt.Sprint(got), fmt.Sprint(want))
	}
}

// Interfere makes a batch just before the next write over HTTP.
func (s *Site) Interfere(ops ...string) {
	s.BeforeWrite = func() error {
		s.BeforeWrite = nil
		s.Write(ops...)
		return nil
	}
}

// SettingsReply has the fields of the responses to GET and PUT.
type SettingsReply struct {
	Index  json.Number
	View   string
	Values json.RawMessage
}

// Settings is like Expect for a request below /v2/settings, and decodes the response.
func (s *Site) Settings(method, target, body string, status int, text string, headers ...string) (r SettingsReply) {
	s.T.Helper()
	_, got := Expect(s.T, s.Address, method+" /v2/settings"+target, body, status, text, headers...)
	if err := json.Unmarshal([]byte(got), &r); err != nil {
		s.T.Fatal(err)
	}
	return r
}

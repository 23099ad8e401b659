//go:build e2e && linux

package main

import (
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lni/dragonboat/v4/raftio"
	pb "github.com/lni/dragonboat/v4/raftpb"

	"github.com/witan-kv/witan/cluster/peer"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/httpapi/tlsconn"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

// attackedCluster is two members that may open 256 files each. Member 0 is
// attacked. Every write needs both, so one that succeeds shows that it still takes part.
type attackedCluster struct {
	certClient
	ca                   *tlstest.CA // of clients and peers alike
	cert                 tlstest.Cert
	dirs, clients, peers [2]string
	members              [2]*process
}

func TestE2EAttacks(t *testing.T) {
	t.Parallel()
	for _, scheme := range []string{"http", "https"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			c := &attackedCluster{ca: tlstest.NewCA(t)}
			c.cert = c.ca.Issue("member")
			c.certClient = newCertClient(t, c.ca, c.cert)
			for i := range 2 {
				c.dirs[i], c.clients[i], c.peers[i] = t.TempDir(), scheme+"://"+address(freeURL(t)), scheme+"://"+address(freeURL(t))
			}
			c.start(0)
			c.start(1)
			c.write(0)
			c.sendGarbage()
			c.exhaustDescriptors()
			c.stallPeerPort()
			if scheme == "https" {
				c.showBadCertificates()
			}
			c.forgeMessages()
		})
	}
}

func (c *attackedCluster) start(i int) {
	args := append(urlFlags(fmt.Sprint(i), c.clients[i], c.peers[i]), "--data-dir", c.dirs[i], "--initial-cluster", "0="+c.peers[0]+",1="+c.peers[1])
	if config.IsHTTPS(c.peers[i]) {
		args = slices.Concat(args, certFlags("", c.ca, c.cert), certFlags("peer-", c.ca, c.cert))
	}
	c.members[i] = launchCommand(c.t, exec.Command("sh", append([]string{"-c", `ulimit -n 256 && exec witan "$@"`, "sh"}, args...)...))
}

// write writes through member i over a new connection, and returns how long that took.
func (c *attackedCluster) write(i int) time.Duration {
	c.t.Helper()
	c.CloseIdleConnections()
	began := time.Now()
	c.await("PUT", c.clients[i]+"/v2/keys/k?value=v", `"set"`)
	return time.Since(began)
}

func (c certClient) dial(u string) net.Conn {
	conn, err := net.Dial("tcp", address(u))
	c.check(err)
	c.t.Cleanup(func() { _ = conn.Close() })
	c.check(conn.SetDeadline(time.Now().Add(testTimeout)))
	return conn
}

func (c certClient) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// stall opens n connections that send one byte of a handshake or of a request.
func (c certClient) stall(u string, n int) (conns []net.Conn) {
	for i := range n {
		conns = append(conns, c.dial(u))
		_, _ = conns[i].Write([]byte{0x16}) // it may be closed already
	}
	return conns
}

// sendGarbage sends the peer port, among other things, the 20 bytes that crash
// Dragonboat's own transport: as they are, and inside TLS with a valid certificate.
func (c *attackedCluster) sendGarbage() {
	noise := make([]byte, 1<<20)
	_, _ = rand.Read(noise)
	packets := [][]byte{noise, {0xAE, 0x7D, 0}, append([]byte{0x16, 3, 1, 0x3f, 0xff}, noise...), []byte("GET /raft HTTP/1.1\r\nHost: h\r\n\r\n")}
	for shift := range 64 {
		h := append(binary.BigEndian.AppendUint64([]byte{0, 100}, 1<<shift), make([]byte, 8)...)
		binary.BigEndian.PutUint32(h[10:], crc32.ChecksumIEEE(h))
		packets = append(packets, append([]byte{0xAE, 0x7D}, h...))
	}
	tlsConfig := c.ca.ClientConfig(c.cert)
	tlsConfig.ServerName = "127.0.0.1"
	before := c.members[0].residentMiB(c.t)
	for _, packet := range packets {
		for _, encrypt := range slices.Compact([]bool{false, config.IsHTTPS(c.peers[0])}) {
			tcp := c.dial(c.peers[0])
			conn := tcp
			if encrypt {
				conn = tls.Client(tcp, tlsConfig)
			}
			_, _ = conn.Write(packet) // the member may close first
			_ = tcp.(*net.TCPConn).CloseWrite()
			if _, err := io.ReadAll(conn); os.IsTimeout(err) {
				c.t.Fatalf("the connection stays open after %.20x", packet)
			}
		}
	}
	c.write(0)
	grown := c.members[0].residentMiB(c.t) - before
	if c.t.Logf("garbage: the member has grown by %d MiB", grown); grown > 64 {
		c.t.Fail()
	}
}

func (c *attackedCluster) exhaustDescriptors() {
	conns := c.stall(c.clients[0], 500)
	for range 20 {
		c.write(1)
	}
	c.await("GET", c.peers[0]+"/version", "200 OK")
	for _, conn := range conns {
		_ = conn.Close()
	}
	c.t.Logf("500 clients: the first write after them took %v", c.write(0))
	if strings.Contains(c.members[0].Log(), "too many open files") {
		c.t.Error("the member ran out of descriptors")
	}
}

func (c *attackedCluster) stallPeerPort() {
	c.stall(c.peers[0], 200)
	began := time.Now()
	c.await("GET", c.peers[0]+"/version", "200 OK")
	c.t.Logf("200 stalled connections: a peer's new one took %v", time.Since(began))
	c.write(1)
}

func (c *attackedCluster) showBadCertificates() {
	for name, cert := range map[string]tlstest.Cert{
		"none":                   {},
		"a client's, of this CA": c.ca.Issue("alice", tlstest.ClientOnly),
		"expired":                c.ca.Issue("member", tlstest.Expired),
		"wrong host":             c.ca.Issue("member", tlstest.WrongHost),
		"wrong CA":               tlstest.NewCA(c.t).Issue("member"),
	} {
		if got := newCertClient(c.t, c.ca, cert).try("GET", c.peers[0]+"/members", ""); !strings.HasPrefix(got, "failed") {
			c.t.Errorf("certificate %s: %s", name, got)
		}
	}
}

// forgeMessages impersonates member 1, with its certificate and data directory.
func (c *attackedCluster) forgeMessages() {
	c.members[1].Stop(c.t, syscall.SIGKILL)
	var ids [2]struct {
		ClusterID, MemberID, Instance uint64 `json:",string"`
		Boots                         uint64
	}
	for i := range ids {
		text, err := os.ReadFile(filepath.Join(c.dirs[i], "identity.json"))
		c.check(errors.Join(err, json.Unmarshal(text, &ids[i])))
	}
	credentials, err := tlsconn.Load(tlsconn.Config{CertFile: c.cert.File, KeyFile: c.cert.KeyFile, CAFile: c.ca.File})
	c.check(err)
	ctx, cluster, from, to := c.t.Context(), ids[0].ClusterID, ids[1].MemberID, ids[0].MemberID
	transport := func(cluster uint64) *peer.Transport {
		return peer.New(peer.Config{
			Cluster: cluster, Self: from, Origin: peer.Origin{Instance: ids[1].Instance, Boots: ids[1].Boots},
			Dialer: peer.Dialer{TLS: credentials}, Addresses: func(uint64) []string { return c.peers[:1] },
		})
	}
	poll.Until(c.t, "another cluster is refused", func() bool { return errors.Is(transport(cluster+1).Probe(ctx, to), peer.ErrOtherCluster) })

	var chunks raftio.ISnapshotConnection
	poll.Until(c.t, "the forger is admitted", func() bool {
		chunks, err = transport(cluster).GetSnapshotConnection(ctx, peer.Target(to))
		return err == nil
	})
	defer chunks.Close()
	c.check(chunks.SendChunk(pb.Chunk{
		DeploymentId: cluster, BinVer: raftio.TransportBinVersion, From: from, ReplicaID: to, ShardID: 1,
		Index: 1000, Term: 100, ChunkCount: 1, ChunkSize: 1, Data: []byte("x"), Filepath: "../../../identity.json",
	}))
	for _, m := range []pb.Message{{Term: 100, Commit: 1 << 40}, {Term: 1 << 63}} {
		m.Type, m.From, m.To, m.ShardID = pb.Heartbeat, from, to, 1
		conn, err := transport(cluster).GetConnection(ctx, peer.Target(to))
		c.check(err)
		defer conn.Close()
		c.check(conn.SendMessageBatch(pb.MessageBatch{
			DeploymentId: cluster, BinVer: raftio.TransportBinVersion, SourceAddress: peer.Target(from), Requests: []pb.Message{m},
		}))
	}
	c.start(1)
	c.write(1)
}

//go:build e2e && linux

package clienttest

import (
	"crypto/tls"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// caFileOf returns a file with which a client trusts the server.
func caFileOf(t *testing.T, server *httptest.Server) string {
	file := filepath.Join(t.TempDir(), "ca.crt")
	must(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	return file
}

// doOnceConnected wants a command to end with this kind of error, or with none. It repeats the command after
// Unavailable, because on a busy machine, a new JVM's first handshake can outlast the limit for connecting.
func (p *program) doOnceConnected(op string, a args, kind string) {
	p.t.Helper()
	var line drivers.Line
	poll.UntilNil(p.t, func() (err error) {
		if line, err = p.do(op, a).Next(poll.Limit); line.Error == "Unavailable" {
			return errors.New(line.Message)
		}
		return err
	})
	if line.Error != kind {
		p.t.Fatalf("%s: %s %v: got the error %q (%s), want %q", p.name, op, a, line.Error, line.Message, kind)
	}
}

// feedableConn is a server's connection whose input the test can replace.
type feedableConn struct {
	net.Conn
	input io.Reader
}

func (c *feedableConn) Read(p []byte) (int, error) { return c.input.Read(p) }

type feedableListener struct{ net.Listener }

func (l feedableListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &feedableConn{Conn: conn, input: conn}, nil
}

// A write moves on after any failed handshake, because nothing was sent, but not if TLS fails after the request.
func TestE2EFailedHandshake(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	afterHello := func(fail func(net.Conn)) string {
		return "https://" + serveTCP(t, func(conn net.Conn) {
			_, _ = conn.Read(make([]byte, 1<<16))
			fail(conn)
		})
	}
	endpoints := []string{
		afterHello(func(net.Conn) {}),
		afterHello(func(conn net.Conn) { _ = conn.(*net.TCPConn).SetLinger(0) }), // it resets the connection
		afterHello(func(conn net.Conn) { _, _ = io.WriteString(conn, "HTTP/1.1 400 Bad Request\r\n\r\n") }),
		afterHello(func(conn net.Conn) { _, _ = conn.Write([]byte{21, 3, 3, 0, 2, 2, 80}) }), // the alert internal_error
		afterHello(func(conn net.Conn) { _, _ = conn.Write([]byte{21, 3, 3, 0, 2, 1, 0}) }),  // close_notify
		afterHello(staySilent),
		s.last().Client,
	}
	var writes []call
	for _, l := range drivers.Languages() {
		writes = append(writes, connect(t, l, endpoints...).do("set", args{"key": "/k", "value": "v"}))
	}

	var received atomic.Int64
	breaking := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		received.Add(1)
		conn, _, _ := http.NewResponseController(w).Hijack()
		fed := conn.(*tls.Conn).NetConn().(*feedableConn)
		raw := fed.Conn.(*net.TCPConn)
		defer raw.Close()
		switch path.Base(r.URL.Path) {
		case "garbled":
			_, _ = io.WriteString(raw, "this is not a TLS record")
		case "reset":
			_ = raw.SetLinger(0)
		case "notified":
			_ = conn.Close()
		case "alerted": // The server sends the alert protocol_version, which the JDK reports as a failed handshake.
			fed.input = strings.NewReader("this is not a TLS record")
			_, _ = conn.Read(make([]byte, 1))
		}
	}))
	breaking.Listener = feedableListener{breaking.Listener}
	breaking.StartTLS()
	defer breaking.Close()
	for _, l := range drivers.Languages() {
		p := startProgram(t, l)
		p.do("open", args{"endpoints": []string{breaking.URL}, "ca_file": caFileOf(t, breaking)}).ok()
		for _, key := range []string{"/garbled", "/reset", "/notified", "/alerted", "/closed"} {
			received.Store(0)
			p.doOnceConnected("delete", args{"key": key}, "OutcomeUnknown")
			if count := received.Load(); count != 1 {
				t.Errorf("%s has sent the write %s %d times", p.name, key, count)
			}
		}
	}
	for _, write := range writes {
		write.ok()
	}
}

// With TLS 1.3, the rejection arrives after the write was sent, yet its outcome is certain.
func TestE2EMissingClientCertificate(t *testing.T) {
	t.Parallel()
	trusted := httptest.NewTLSServer(nil) // only for its certificate
	defer trusted.Close()
	config := &tls.Config{Certificates: trusted.TLS.Certificates, ClientAuth: tls.RequireAnyClientCert}
	address := serveTCP(t, func(conn net.Conn) {
		_ = tls.Server(conn, config).HandshakeContext(t.Context())
		staySilent(conn) // a reset could overtake the alert
	})
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		p := startProgram(t, l)
		p.do("open", args{"endpoints": []string{"https://" + address}, "ca_file": caFileOf(t, trusted)}).ok()
		p.doOnceConnected("set", args{"key": "/k", "value": "v"}, "Certificate")
		if l.Name == "node" {
			wantNodeToExit(t, p)
		}
	})
}

// With TLS 1.2, a proxy can start a second handshake and reject the client after it has passed a write on.
func TestE2ECertificateRejectedAfterTheRequest(t *testing.T) {
	t.Parallel()
	s := secureSite{t: t, dir: t.TempDir()}
	s.shell(`for name in server client; do
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout $name.key -out $name.crt -subj /CN=$name -addext subjectAltName=IP:127.0.0.1
	done`)
	eachLanguage(t, func(t *testing.T, l drivers.Language) {
		address := freeport.Address(t)
		cmd := exec.Command(binaries.Program(t, "openssl"), "s_server", "-accept", address, "-nbio", "-tls1_2", "-no_resumption_on_reneg",
			"-cert", "server.crt", "-key", "server.key", "-verify_return_error")
		cmd.Dir = s.dir
		commands, err := cmd.StdinPipe()
		must(t, err)
		server := launch.ForTest(t, cmd)
		server.Await(t, "it listens", func() bool { return strings.Contains(server.Log(), "ACCEPT") })

		p := startProgram(t, l)
		p.do("open", args{
			"endpoints": []string{"https://" + address},
			"ca_file":   s.dir + "/server.crt", "cert_file": s.dir + "/client.crt", "key_file": s.dir + "/client.key",
		}).ok()
		wantRejection := func(op, key, kind string) {
			request := p.do(op, args{"key": key})
			var result drivers.Line
			rejected := 0
			server.Await(t, "the call ends", func() bool {
				// The JDK repeats a read by itself.
				if strings.Count(server.Log(), "/v2/keys"+key) > rejected {
					rejected++
					_, err := io.WriteString(commands, "R\n") // renegotiate, and ask for a certificate
					must(t, err)
				}
				line, err := request.Next(0)
				if line.Error == "Unavailable" && rejected == 0 { // see doOnceConnected
					request = p.do(op, args{"key": key})
					return false
				}
				result = line
				return err == nil
			})
			if result.Error != kind || !strings.Contains(result.Message, "alert") {
				t.Errorf("%s: got the error %q (%s), want %q because of an alert", op, result.Error, result.Message, kind)
			}
		}
		wantRejection("delete", "/written", "OutcomeUnknown")
		wantRejection("get", "/read", "Certificate")
	})
}

package httpapi_test

import (
	"bufio"
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/clustertest"
	"github.com/witan-kv/witan/httpapi"
	"github.com/witan-kv/witan/httpapi/internal/apitest"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/openapi/openapitest"
)

var rewrite = flag.Bool("rewrite", false, "write what the server answers into testdata")

// TestScripts sends the requests in testdata/*.txt and compares the answers to
// the byte. A step of a script is a line, perhaps with lines of request headers
// after it, and its expected result up to the next blank line:
//
//	METHOD TARGET [BODY]    a request; a body is a form unless a header says otherwise
//	> Name: value           a request header
//	watch NAME TARGET       a GET of which only the head is awaited
//	next NAME               the next event of that watch, or its end
//	advance DURATION        let time pass for TTLs
//	fail TEXT | heal        start or stop failing every backend call
//
// Raft positions and the cluster's id are masked, and Date is left out.
func TestScripts(t *testing.T) {
	for _, file := range scripts(t) {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			m := newMember(t)
			runScript(t, file, &session{tb: t, member: m, address: apitest.Serve(t, m, httpapi.Config{MaxValueBytes: 100, AuthGuest: "all"})})
		})
	}
}

// TestScriptsOnCluster runs the same scripts on a member with raft, but for
// those that begin with "# local": they stop the clock or break things.
func TestScriptsOnCluster(t *testing.T) {
	if *rewrite {
		t.Skip("TestScripts has run them")
	}
	for _, file := range scripts(t) {
		if text, err := os.ReadFile(file); err != nil || bytes.HasPrefix(text, []byte("# local\n")) {
			continue
		}
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			t.Parallel()
			simtest.Run(t, func(t *testing.T) {
				c := clustertest.Start(t, clustertest.Options{})
				runScript(t, file, &session{tb: t, address: apitest.ServeMember(t, c, 0, httpapi.Config{MaxValueBytes: 100, AuthGuest: "all"})})
			})
		})
	}
}

func scripts(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	return files
}

func runScript(t *testing.T, file string, s *session) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	var out strings.Builder
	for i, block := range strings.Split(strings.TrimSpace(string(text)), "\n\n") {
		if i > 0 {
			out.WriteString("\n")
		}
		asked, step := splitBlock(block)
		out.WriteString(asked)
		if step == nil {
			continue
		}
		answer, err := s.run(step)
		if err != nil {
			t.Fatalf("%s: %s: %v", file, step[0], err)
		}
		if s.mask != nil {
			answer = s.mask(answer)
		}
		out.WriteString(answer)
	}
	if *rewrite {
		if err := os.WriteFile(file, []byte(out.String()), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if diff := cmp.Diff(strings.Split(string(text), "\n"), strings.Split(out.String(), "\n")); diff != "" {
		t.Errorf("%s (-want +got):\n%s", file, diff)
	}
}

// splitBlock returns the input lines of a block, with comments, and its step: the command and the
// request headers. A block of comments has no step.
func splitBlock(block string) (asked string, step []string) {
	for line := range strings.Lines(block) {
		line = strings.TrimSuffix(line, "\n")
		switch {
		case strings.HasPrefix(line, "#"):
		case step == nil, strings.HasPrefix(line, "> "):
			step = append(step, line)
		default:
			return asked, step
		}
		asked += line + "\n"
	}
	return asked, step
}

// session is the state of one script.
type session struct {
	tb      testing.TB
	member  *member // nil on a cluster
	address string
	conn    *apitest.RawConn
	watches map[string]*openWatch
	mask    func(answer string) string // nil, or replaces what differs from run to run
}

type openWatch struct {
	conn *apitest.RawConn
	resp *http.Response
	body *bufio.Reader
}

func (s *session) close() {
	s.conn.HangUp()
	for _, w := range s.watches {
		w.conn.HangUp()
	}
}

func (s *session) run(step []string) (string, error) {
	verb, rest, _ := strings.Cut(step[0], " ")
	switch verb {
	case "watch":
		return s.watch(rest)
	case "next":
		return s.next(rest)
	case "advance":
		d, err := time.ParseDuration(rest)
		if err != nil {
			return "", err
		}
		s.member.advance(d)
		return "", nil
	case "fail":
		s.member.fail(failureNamed(rest))
		return "", nil
	case "heal":
		s.member.fail(nil)
		return "", nil
	}
	if s.conn == nil {
		c, err := apitest.Dial(s.tb, s.address)
		if err != nil {
			return "", err
		}
		s.conn = c
	}
	target, body, _ := strings.Cut(rest, " ")
	resp, err := s.conn.Do(verb, target, body, step[1:])
	if err != nil {
		return "", err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return "", err
	}
	if resp.Close {
		s.conn.HangUp()
		s.conn = nil
	}
	if err := apitest.CheckDocumented(openapitest.Request{Method: verb, Target: target, Header: step[1:], Body: body}, resp, text); err != nil {
		return "", err
	}
	return renderHead(resp) + renderBody(text), nil
}

func failureNamed(text string) error {
	known := []error{
		cluster.ErrTimeout, cluster.ErrTimeoutLeader, cluster.ErrStopped, cluster.ErrReadOnly,
		cluster.ErrPeerURLExists, cluster.ErrIDExists, cluster.ErrMemberRemoved,
		fmt.Errorf("%w: the removal of member 1 is not through in [2]", cluster.ErrChangePending),
		&cluster.UnsafeChangeError{Reason: "2 members would be left of which none has started"},
		&cluster.UnfinishedError{Member: testMemberID, Remove: true, Groups: []string{"meta", "3"}},
	}
	for _, err := range known {
		if err.Error() == text {
			return fmt.Errorf("cluster: propose: %w", err)
		}
	}
	return errors.New(text)
}

func (s *session) watch(rest string) (string, error) {
	name, target, _ := strings.Cut(rest, " ")
	c, err := apitest.Dial(s.tb, s.address)
	if err != nil {
		return "", err
	}
	resp, err := c.Do(http.MethodGet, target, "", nil)
	if err != nil {
		return "", err
	}
	if s.watches == nil {
		s.watches = map[string]*openWatch{}
	}
	s.watches[name] = &openWatch{c, resp, bufio.NewReader(resp.Body)}
	return renderHead(resp), nil
}

func (s *session) next(name string) (string, error) {
	line, err := s.watches[name].body.ReadString('\n')
	if errors.Is(err, io.EOF) && line == "" {
		return "(end)\n", nil
	}
	return line, err
}

func renderHead(resp *http.Response) string {
	lines := []string{}
	for name, values := range resp.Header {
		for _, v := range values {
			switch name {
			case "Date":
				continue
			case "X-Raft-Index", "X-Raft-Term":
				v = "N"
			case "X-Etcd-Cluster-Id":
				v = "ID"
			}
			lines = append(lines, name+": "+v+"\n")
		}
	}
	if resp.ContentLength < 0 {
		lines = append(lines, "Transfer-Encoding: "+strings.Join(resp.TransferEncoding, ",")+"\n")
	}
	slices.Sort(lines)
	return resp.Status + "\n" + strings.Join(lines, "")
}

func renderBody(text []byte) string {
	switch {
	case len(text) == 0:
		return "(no body)\n"
	case text[len(text)-1] == '\n':
		return string(text)
	default:
		return string(text) + "\n(no newline)\n"
	}
}

//go:build e2e

package releasetest

import (
	"bufio"
	"encoding/json"
	"errors"
	"net/http"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

// TestE2EUsesBesideOlderWitanctl shares a lock, a queue and a topic between the routes and the witanctl of
// the last release.
func TestE2EUsesBesideOlderWitanctl(t *testing.T) {
	t.Parallel()
	r := lastRelease(t)
	s := sharing{t, newMember(t, binaries.Binary(t, "witan"), 4), filepath.Join(r.build(t), "witanctl")}
	start(t, s.member)
	s.lock()
	s.queue()
	s.delay()
	s.topic()
}

type sharing struct {
	t        *testing.T
	member   *procs.Member
	witanctl string
}

// exitBusy is witanctl's exit code for a lock that is held and for a queue that is empty.
const exitBusy = 75

func (s sharing) command(line string) *exec.Cmd {
	return exec.CommandContext(s.t.Context(), s.witanctl, append([]string{"--no-sync", "-C", s.member.Client}, strings.Fields(line)...)...)
}

// older runs witanctl, and fails unless it ends with the code and has printed the text.
func (s sharing) older(line string, code int, text string) string {
	s.t.Helper()
	cmd := s.command(line)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), text) {
		s.t.Fatalf("witanctl %s: %q, %v; want the code %d and %q", line, out, err, code, text)
	}
	return string(out)
}

type held struct {
	ID    string
	Token uint64
}

// route sends a request, and fails unless the response has the status and the text.
func (s sharing) route(method, target, body string, status int, text string) (h held) {
	s.t.Helper()
	got, answer := request(s.t, s.member, "", method, target, body)
	if got != status || !strings.Contains(answer, text) {
		s.t.Fatalf("%s %s: %d %s; want %d with %s", method, target, got, answer, status, text)
	}
	if status != http.StatusNoContent {
		must(s.t, json.Unmarshal([]byte(answer), &h))
	}
	return h
}

func (s sharing) lock() {
	first := s.route("POST", "/v2/locks/l?ttl=1h", "", 201, "")
	s.older("lock l --wait 0 -- true", exitBusy, "")

	holder := s.command("lock l --ttl 1h -- cat") // which holds the lock until its input ends
	input, err1 := holder.StdinPipe()
	output, err2 := holder.StdoutPipe()
	must(s.t, errors.Join(err1, err2, holder.Start()))
	s.await("/v2/locks/l", `"waiterCount":1`)
	s.route("DELETE", "/v2/locks/l/"+first.ID, "", 200, "")
	_, err1 = input.Write([]byte("\n"))
	_, err2 = bufio.NewReader(output).ReadByte()
	must(s.t, errors.Join(err1, err2))
	s.route("POST", "/v2/locks/l", "", 409, `"token":`)
	must(s.t, input.Close())
	last := s.route("POST", "/v2/locks/l?wait=true", "", 201, "")
	must(s.t, holder.Wait())
	s.route("DELETE", "/v2/locks/l/"+last.ID, "", 200, "")
	if token, err := strconv.ParseUint(strings.TrimSpace(s.older("lock l -- printenv WITAN_FENCING_TOKEN", 0, "")), 10, 64); err != nil || token <= last.Token {
		s.t.Errorf("the token %d follows %d: %v", token, last.Token, err)
	}
}

func (s sharing) await(target, text string) {
	s.t.Helper()
	poll.Until(s.t, target+" has "+text, func() bool {
		_, answer := request(s.t, s.member, "", "GET", target, "")
		return strings.Contains(answer, text)
	})
}

// Each side takes the other's job, passes over the other's claim, counts the other's try, and ends the other's claim.
func (s sharing) queue() {
	s.older("queue push q one", 0, "")
	s.route("POST", "/v2/queues/q/jobs", "two", 201, "")
	one := s.route("POST", "/v2/queues/q/claims?ttl=1h", "", 201, `"value":"one"`)
	receipt, _, _ := strings.Cut(s.older("queue pop q --ttl 1h --max-tries 9", 0, "two"), "\n")
	s.route("POST", "/v2/queues/q/claims", "", 204, "")
	s.older("queue ack q "+one.ID, 0, "")
	s.route("DELETE", "/v2/queues/q/claims/"+receipt+"?retry=0", "", 200, "")
	two := s.route("POST", "/v2/queues/q/claims", "", 201, `"try":2,"value":"two"`)
	s.route("DELETE", "/v2/queues/q/claims/"+two.ID, "", 200, "")
	s.older("queue pop q --wait 0", exitBusy, "")
}

// A worker from before the routes sees a delayed job only when a current one has found it due.
func (s sharing) delay() {
	s.route("POST", "/v2/queues/d/jobs?delay=1h", "never", 201, "")
	s.route("POST", "/v2/queues/d/jobs?delay=1ms", "first", 201, "")
	s.route("POST", "/v2/queues/d/jobs?delay=1ms", "second", 201, "")
	s.await("/v2/queues/d", `"ready":2`)
	s.older("queue pop d --wait 0 -- cat", 0, "first")
	s.older("queue pop d --wait 0 -- cat", 0, "second")
	s.older("queue pop d --wait 0", exitBusy, "")
}

func (s sharing) topic() {
	s.route("PUT", "/v2/topics/t/subscribers/s", "", 200, "")
	s.route("POST", "/v2/topics/t/messages", "one", 201, "")
	s.older("publish t two", 0, "")
	s.route("POST", "/v2/topics/t/messages", "three", 201, "")
	s.route("GET", "/v2/topics/t/messages?subscriber=s", "", 200, `"value":"two"`)
	s.older("subscribe t --name s --count 2", 0, "one\ntwo\n")
	s.route("GET", "/v2/topics/t/subscribers/s", "", 200, `"lag":1`)
}

//go:build e2e && linux

package deploytest

import (
	"net/http"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/internal/testutil/binaries"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

// TestE2EManual runs the commands of the operators' pages. Each story has its own site. The stories mostly wait,
// so they all run at once, whatever the number of cores.
func TestE2EManual(t *testing.T) {
	need(t, "the programs of the pages", "bash", "-c", "type age-keygen curl etcd etcdctl haproxy jq nginx useradd")
	var stories sync.WaitGroup
	for name, story := range map[string]func(*site, *testing.T){
		"routine": (*site).routine, "members": (*site).changeMembers, "etcd": (*site).comeFromEtcd,
		"survivors": (*site).loseSomeMachines, "backups": (*site).loseAllMachines,
	} {
		stories.Go(func() {
			t.Run(name, func(t *testing.T) {
				inNamespaces(t, func(t *testing.T, dir string) {
					run(t, "install", "-t", dir, binaries.Binary(t, "witan"), binaries.Binary(t, "witanctl"),
						"deployments/packages/witan.service", "deployments/packages/preinstall.sh")
				}, func(t *testing.T, dir string) { story(newSite(t, dir), t) })
			})
		})
	}
	stories.Wait()
}

// routine follows docs/auth.md and docs/security.md. The proxies start in the middle of a rotation,
// when the chains of certificates are longest.
func (s *site) routine(t *testing.T) {
	s.create(t)
	first := s.all[0]
	s.follow(t, "auth.md", "Add a user")
	wantText(t, first.shell(t, "! curl -sS --cacert ca.crt -u alice https://10.0.0.3:2379/v2/keys/key0"), "error: 401")
	wantText(t, s.follow(t, "security.md", "Clients"), "blue")

	gateway := instructions(strings.ReplaceAll(section(t, "security.md", "Gateways"), proxyAddress, s.spare.address))
	s.do(t, gateway[0])
	s.spare.shell(t, "dpkg --install witan_*.deb; "+strings.TrimSpace(gateway[1].script)+" &>/run/gateway.log &")
	await(t, s.login+s.spare.address+":2379/v2/keys/key0", nil)
	s.followAlerts(t)

	s.beginRotation(t)
	s.runProxies(t)
}

// beginRotation gives all members a new key, and returns the remaining commands.
func (s *site) beginRotation(t *testing.T) []instruction {
	steps := instructions(section(t, "security.md", "Replacing the key"))
	s.do(t, steps[0])
	s.all[0].until(t, steps[1].script, "All members have the same new key")
	return steps[2:]
}

// followAlerts runs the blocks of docs/alerts.md, and the commands in its sentences that ask the cluster.
func (s *site) followAlerts(t *testing.T) {
	page := strings.NewReplacer("HOST", firstAddress, "GATEWAY", s.spare.address, "REVISION", "1").Replace(readPage(t, "alerts.md"))
	all, seen := instructions(page), map[string]bool{}
	for _, m := range regexp.MustCompile("`((?:curl|witanctl|etcdctl) [^`A-Z]+)`").FindAllStringSubmatch(page, -1) {
		if !seen[m[1]] {
			all, seen[m[1]] = append(all, instruction{"the first machine", m[1]}), true
		}
	}
	s.all[0].shell(t, "witanctl set /services/web/a 10.0.0.5:80")
	s.do(t, all...)
}

// changeMembers follows docs/members.md, and then replaces the key that the removed machine still has.
func (s *site) changeMembers(t *testing.T) {
	s.create(t)
	first := s.all[0]
	s.follow(t, "members.md", "Learners")
	s.prepare(t, s.spare)
	s.follow(t, "members.md", "Add a member")
	s.id = first.shell(t, "witanctl member list | grep 10.0.0.4 | cut -d: -f1")
	first.until(t, "witanctl member promote "+s.id, "")
	ids := s.verify(t, s.spare, first, s.all[1], s.all[2])

	s.id = ids[2]
	wantText(t, s.follow(t, "members.md", "Moving the leader"), s.id)
	s.id, s.places["the removed machine"] = ids[0], []machine{s.spare}
	s.follow(t, "members.md", "Remove a member")

	s.do(t, s.beginRotation(t)...)
	for _, m := range s.all {
		s.spare.until(t, "! witanctl --cluster-key cluster.key --no-sync --endpoints "+m.address+":2379 get /key0", "certificate")
	}
	s.login = trust(t, first.root+"/root", "")
	s.verify(t, s.all...)
}

// comeFromEtcd follows docs/migrate.md from an etcd that has keys in both APIs.
func (s *site) comeFromEtcd(t *testing.T) {
	const etcd = "http://" + proxyAddress + ":2379"
	launch.ForTest(t, exec.Command("etcd", "--data-dir=/run/etcd", "--enable-v2", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd))
	first := s.all[0]
	s.writes.add(t, etcd)
	first.until(t, "etcdctl --endpoints "+etcd+" put origin etcd", "OK")

	s.follow(t, "migrate.md", "v3 by snapshot")
	wantText(t, first.shell(t, "ETCDCTL_USER=client:typed-password etcdctl get origin"), "origin\netcd")
	s.follow(t, "migrate.md", "Indexes")
	live := strings.ReplaceAll(section(t, "migrate.md", "From a running etcd"), "--follow", "--follow --until-quiet 100ms")
	wantText(t, s.do(t, instructions(live)...), "Safe to switch")
	s.login = trust(t, first.root+"/root", "")
	s.verify(t, s.all...)

	s.follow(t, "migrate.md", "Back to etcd")
	first.shell(t, "etcdctl snapshot restore for-etcd.db")
}

// undoMistake deletes a key before each command of docs/point-in-time.md that should bring it back.
func (s *site) undoMistake(t *testing.T) {
	first := s.all[0]
	first.shell(t, "witanctl set /app/db/host db1; witanctl put /app/db/host db1")
	for _, path := range []string{"/v2/keys/app/db/host?quorum=true", "/v3/keys/%2Fapp/db/host"} {
		await(t, s.login+firstAddress+":2379"+path, nil) // the archive dates a write when this member applies it
	}
	moment := time.Now().UTC().Format(time.RFC3339Nano)
	first.shell(t, "witanctl backup backup.wbk; witanctl rm --recursive /app")
	first.until(t, "witan changes --from /var/backups/witan /app", "delete")

	times := regexp.MustCompile(`\b(\d{4}-[\d-]+T[\d:.]+Z|14:0\d|10m)\b`)
	undoes, undone := regexp.MustCompile(`(?m)^witanctl (rollback|restore) [^#\n]*`), 0
	for _, in := range instructions(times.ReplaceAllString(readPage(t, "point-in-time.md"), moment)) {
		s.do(t, in)
		if found := undoes.FindAllString(in.script, -1); len(found) > 0 && !strings.Contains(found[len(found)-1], "--dry-run") {
			wantText(t, fetch(t, http.MethodDelete, s.login+firstAddress+":2379/v2/keys/app/db/host", ""), "db1")
			undone++
		}
	}
	if undone < 2 {
		t.Errorf("the page undoes the mistake in %d ways; want the history and the archive", undone)
	}
}

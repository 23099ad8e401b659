//go:build e2e && linux

package deploytest

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
)

// This file has the stories of TestE2EManual for docs/backup.md and docs/recovery.md.

const recoveryPage = "recovery.md"

// prepare makes machines the new machines of a case.
func (s *site) prepare(t *testing.T, machines ...machine) {
	s.all[0].shell(t, "scp cluster.key ca.crt root.env "+s.spare.address+":")
	s.places["each new machine"], s.places["the new machine"] = machines, machines
	s.follow(t, recoveryPage, "Prepare a new machine")
}

// check ends a case, and returns the members' ids.
func (s *site) check(t *testing.T) []string {
	wantText(t, s.follow(t, recoveryPage, "Check the cluster"), "(total)")
	s.follow(t, recoveryPage, "Check the clients")
	return s.verify(t, s.all...)
}

func (s *site) loseSomeMachines(t *testing.T) {
	s.create(t)
	ids, one := s.verify(t, s.all...), instructions(section(t, recoveryPage, "One machine"))
	s.places["a survivor"], s.places["the survivor"] = s.all[2:], s.all[2:]
	replaced := func(t *testing.T, positions ...int) {
		before := ids
		ids = s.check(t)
		wantReplaced(t, before, ids, positions...)
	}
	step(t, "one machine", func(t *testing.T) {
		s.all[0].lose(t)
		s.prepare(t, s.all[0])
		s.do(t, one[1:]...)
		replaced(t, 0)
	})
	step(t, "two machines", func(t *testing.T) {
		s.all[0].lose(t)
		s.all[1].lose(t)
		s.prepare(t, s.all[:2]...)
		s.follow(t, recoveryPage, "Two machines")
		replaced(t, 0, 1)
	})
	step(t, "one machine and its address", func(t *testing.T) {
		s.all[1].lose(t)
		s.all[1], s.id = s.spare, ids[1]
		s.prepare(t, s.spare)
		s.do(t, one...)
		s.all[0].shell(t, "sed -i s/10.0.0.2/10.0.0.4/ root.env")
		replaced(t, 1)
	})
}

func (s *site) loseAllMachines(t *testing.T) {
	s.create(t)
	first, steps := s.all[0], instructions(section(t, recoveryPage, "All machines"))
	fromArchive, fromFile, start := steps[0], steps[1], steps[2]
	step(t, "back up", func(t *testing.T) {
		s.follow(t, "backup.md", "Scheduled backups")
		s.follow(t, "backup.md", "A backup by hand")
		s.follow(t, "backup.md", "Encrypted backups")
		first.until(t, codeBlocks(t, "backup.md", "Check the backups")[0], "can be restored")
		s.writes.add(t, s.login+firstAddress+":2379") // no scheduled backup has these
	})
	step(t, "a mistake", s.undoMistake)
	step(t, "from the archive", func(t *testing.T) {
		for _, m := range s.all {
			m.lose(t)
		}
		s.prepare(t, s.all...)
		s.do(t, fromArchive, start)
		s.check(t)
		member := s.login + firstAddress + ":2379"
		wantText(t, fetch(t, http.MethodGet, member+"/v3/keys/%2Fapp/db/host", ""), "db1")
		wantText(t, fmt.Sprint(request(http.MethodGet, member+"/v2/keys/key0?wait=true&waitIndex=4", nil)), `"errorCode":401`)
		if got := fetch(t, http.MethodPut, member+"/v2/keys/new", ""); !regexp.MustCompile(`"modifiedIndex":\d{14},`).MatchString(got) {
			t.Errorf("the new index does not have 14 digits: %s", got)
		}
	})
	step(t, "from a damaged directory", func(t *testing.T) {
		first.shell(t, "systemctl stop witan; rm -r /var/lib/witan/data/raft")
		// The users are lost with the log, and the page names the flag for that case.
		salvage := section(t, recoveryPage, "A damaged data directory")
		s.do(t, instructions(strings.Replace(salvage, "export --salvage", "export --salvage --without-users", 1))...)
		first.shell(t, "mv saved.db backup.wbk")
		s.places["each old machine"] = s.all
		s.follow(t, recoveryPage, "Empty an old machine")
		s.do(t, fromFile, start)
		first.shell(t, `witan health --wait 2m --endpoints "$WITANCTL_ENDPOINTS"`)
		s.follow(t, recoveryPage, "Root's password")
		s.check(t)
	})
}

//go:build e2e && linux

package clienttest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/scripts/internal/drivers"
	"github.com/witan-kv/witan/scripts/internal/procs"
)

func TestE2EPasswordFile(t *testing.T) {
	t.Parallel()
	s := newSite(t, procs.Config{Members: 1})
	asRoot := s.enableAuth(t)
	asRoot(`witanctl role add app
		for path in '/app/*' '/services/*' '/locks/*'; do witanctl role grant app --path "$path" --readwrite; done`)
	inParallel(t, func(t *testing.T, l drivers.Language) {
		file := filepath.Join(t.TempDir(), "password")
		write := func(text string) { must(t, os.WriteFile(file, []byte(text), 0o600)) }
		change := func(to string) { asRoot("echo '" + to + "' | witanctl user passwd " + l.Name) }
		asRoot("witanctl user add " + l.Name + ":first; witanctl user grant " + l.Name + " --roles app")
		write("first\n")
		p := startProgram(t, l, "WITANCTL_ENDPOINTS="+s.last().Client, "WITANCTL_USERNAME="+l.Name,
			"WITANCTL_PASSWORD_FILE="+file, "WITANCTL_PASSWORD=overridden")
		p.do("open", nil).ok()
		color := args{"key": "/app/" + p.name, "value": "blue"}
		p.do("set", color).ok()

		// The manual's order costs no request, even if a missing permission has the file read too early.
		write("\uFEFF" + password + "\r\n")
		p.do("get", args{"key": "/secret"}).fails("Auth")
		p.do("set", color).ok()
		change(password)
		p.do("lock", args{"name": p.name}).ok()
		p.do("set", color).ok()

		// A file that is late, and missing at first, delays a renewal.
		p.do("register", args{"name": p.name, "address": "a:1", "ttl": 2}).ok()
		must(t, os.Remove(file))
		change("third")
		p.reported("Auth")
		asRoot("witanctl rm -r /services/" + p.name)
		write("third")
		p.awaitPick(p.name, "a:1")

		named := args{"endpoints": s.urls(), "username": p.name, "password_file": file}
		p.do("open", named).ok()
		p.do("set", color).ok()
		write("wrong")
		p.do("open", named).ok()
		p.do("set", color).fails("Auth")

		for _, unusable := range []string{"\n", "hunter2\xff"} {
			write(unusable)
			message := p.do("open", named).fails("Auth")
			wantText(t, message, file)
			if strings.Contains(message, "hunter2") {
				t.Errorf("the password is shown: %s", message)
			}
		}
		must(t, os.Remove(file))
		wantText(t, p.do("open", named).fails("Auth"), file)

		// The file of the environment belongs to its endpoints and its user.
		p.do("open", args{"endpoints": s.urls()}).ok()
		p.do("open", args{"username": p.name, "password": "third"}).ok()
		p.do("set", color).ok()
	})
}

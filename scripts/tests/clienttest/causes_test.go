//go:build e2e && linux

package clienttest

import (
	"encoding/base64"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/scripts/internal/drivers"
)

func TestE2EConnectionErrorsKeepTheirCause(t *testing.T) {
	t.Parallel()
	refused := map[string]string{"python": "ConnectionRefusedError", "node": "ECONNREFUSED", "java": "ConnectException"}
	// It sends the request back, with its password, which an HTTP parser may attach to its error.
	echo := serveTCP(t, func(conn net.Conn) {
		request := make([]byte, 1<<16)
		n, _ := conn.Read(request)
		_, _ = conn.Write(request[:n])
	})
	// systemErrors leaves out the library's own errors, whose text only repeats their cause.
	systemErrors := func(c call) string {
		var causes, foreign []string
		c.result(&causes)
		for _, cause := range causes {
			if !strings.HasPrefix(cause, "Unavailable") && !strings.HasPrefix(cause, "OutcomeUnknown") {
				foreign = append(foreign, cause)
			}
		}
		return strings.Join(foreign, "\n")
	}
	var waits []call
	for _, l := range drivers.Languages() {
		p := connect(t, l, freeport.Address(t))
		waits = append(waits, p.do("lock", args{"name": "l", "timeout": 0, "causes": true}))
		wantText(t, systemErrors(p.do("get", args{"key": "/k", "causes": true})), refused[l.Library])
		wantText(t, systemErrors(p.do("push", args{"name": "q", "value": "v", "causes": true})), refused[l.Library])

		p = connect(t, l, serveTCP(t, func(conn net.Conn) { _, _ = conn.Read(make([]byte, 1<<16)) }))
		if systemErrors(p.do("delete", args{"key": "/k", "causes": true})) == "" {
			t.Errorf("%s has no cause for a broken connection", l.Name)
		}

		p = startProgram(t, l)
		p.do("open", args{"endpoints": []string{echo}, "username": "app", "password": "hunter2"}).ok()
		var causes []string
		p.do("get", args{"key": "/k", "causes": true}).result(&causes)
		if strings.Contains(fmt.Sprint(causes), base64.RawStdEncoding.EncodeToString([]byte("app:hunter2"))) {
			t.Errorf("%s shows the password: %s", l.Name, causes)
		}
	}
	for _, wait := range waits {
		wantText(t, systemErrors(wait), refused[wait.p.Language.Library])
	}
}

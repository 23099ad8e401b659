package otherapi

import (
	"fmt"
	"strings"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
	"github.com/witan-kv/witan/openapi/client"
)

// SetVariable is the cure for a script whose etcdctl commands end up in both APIs.
const SetVariable = "set ETCDCTL_API=3 for the whole script if it was written for etcd 3.4 or later"

// match is what an API has of a Subject.
type match struct {
	what     string   // for the hint, such as "user bob"
	many     bool     // a directory, a prefix or a list
	operands []string // of the suggested command
}

func one(k kind, name string) *match {
	return &match{what: string(k) + " " + cli.ShellQuote(name), operands: []string{name}}
}

func below(prefix string) *match {
	m := &match{what: "keys", many: true, operands: []string{prefix}}
	if client.CleanKey(prefix) != "/" {
		m.what += " below " + cli.ShellQuote(prefix)
	}
	return m
}

// hint words a match in the API that the command has not used.
func (m *match) hint(app *cli.App, a advice) string {
	other, command := 3, "v3 "+map[bool]string{false: a.v3One, true: a.v3Many}[m.many]
	if app.V3() {
		other, command = 2, "--api 2 "+map[bool]string{false: a.v2One, true: a.v2Many}[m.many]
	}
	for _, operand := range m.operands {
		if strings.HasPrefix(operand, "-") {
			command += " --"
		}
		command += " " + cli.ShellQuote(operand)
	}
	choose := "choose with --api, or "
	if app.APIChosen {
		choose = ""
	} else if app.IsEtcdctl() && !app.DefaultV3 {
		choose = SetVariable + ", or "
	}
	return fmt.Sprintf("v%d is used, and v%d has its own %s; %stry: witanctl %s", app.API, other, m.what, choose, command)
}

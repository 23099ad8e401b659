package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/internal/testutil/tlstest"
)

func TestCredentialFlagsWinOverVariables(t *testing.T) {
	ca := tlstest.NewCA(t)
	flagsOf := func(name string) string {
		cert := ca.Issue(name)
		return "--cert " + cert.File + " --key " + cert.KeyFile
	}
	certificates := strings.NewReplacer("ANN", flagsOf("ann"), "ROOT", flagsOf("root"), "NAMELESS", flagsOf(""))
	for _, tt := range []struct{ variable, line, username, token string }{
		{"WITANCTL_USERNAME=root", "witanctl ANN", "", ""},
		{"ETCDCTL_USER=root:r", "witanctl ANN", "", ""},
		{"WITANCTL_USERNAME=root", "witanctl --auth-jwt-token t", "", "t"},
		{"ETCDCTL_USER=root:r", "witanctl --password-file f", "root", ""},
		{"WITANCTL_AUTH_JWT_TOKEN=t", "witanctl ANN", "", ""},
		{"WITANCTL_AUTH_JWT_TOKEN=t", "witanctl --user bob", "bob", ""},

		// The command line names nobody else.
		{"WITANCTL_AUTH_JWT_TOKEN=t", "witanctl", "", "t"},
		{"WITANCTL_USERNAME=root", "witanctl ANN -u bob", "bob", ""},
		{"WITANCTL_USERNAME=root", "witanctl ANN --password-file f", "root", ""},
		{"ETCDCTL_USER=root:r", "witanctl ROOT", "root:r", ""},
		{"ETCDCTL_USER=root:r", "witanctl NAMELESS", "root:r", ""},
		{"ETCDCTL_USER=root:r", "etcdctl ANN", "root:r", ""},
	} {
		t.Run(tt.variable+" "+tt.line, func(t *testing.T) {
			name, value, _ := strings.Cut(tt.variable, "=")
			t.Setenv(name, value)
			words := strings.Fields(certificates.Replace(tt.line))
			app := &App{CalledAs: words[0], Stdout: io.Discard, Stderr: t.Output()}
			root := &cobra.Command{Run: func(*cobra.Command, []string) {}}
			app.BindFlags(root.PersistentFlags())
			app.bindV3Flags(root.PersistentFlags())
			code := app.Run(t.Context(), root, words[1:])
			if c := app.Connection; code != ExitOK || c.Username != tt.username || c.Token != tt.token {
				t.Errorf("exit code %d, user %q and token %q, want %q and %q", code, c.Username, c.Token, tt.username, tt.token)
			}
		})
	}
}

package config

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"filippo.io/age"
)

func TestRecipients(t *testing.T) {
	id, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	// The "//" in this key is no comment.
	const sshKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIO2vYBxn5tW8ON+GlO7jltqiQvYf4OKtlFK5//FM+KP+ ops@example.com"
	public, private := id.Recipient().String(), id.String()
	keyFile := "# public key: " + public + "\n" + private
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"recipients": public + "\n" + sshKey, "key": keyFile, "comma": sshKey + ", laptop",
		"list.yml": "backup-recipient:\n- " + public + "\n- " + sshKey, "private.yml": "backup-recipient: " + private,
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const key, file, variable = "--backup-recipient=", "--backup-recipients-file=", "WITAN_BACKUP_RECIPIENT="
	for i, tt := range []struct {
		args, env  []string
		recipients int
		want       string // in a warning or an error
	}{
		{args: []string{key + public + "," + sshKey}, recipients: 2},
		{args: []string{key + public, key + sshKey, file + "recipients"}, recipients: 4},
		{args: []string{"--config-file=list.yml"}, recipients: 2},
		{env: []string{variable + `"` + public + "," + sshKey + "\"\r"}, recipients: 2},
		{env: []string{variable + "# the operators\n" + public + "# in the safe"}, recipients: 1},
		{args: []string{key + public, "--backup-dir="}, recipients: 1, want: "no effect without --backup-dir"},
		{args: []string{key}, want: "--backup-recipient: no key is given"},
		{args: []string{file}, want: "--backup-recipients-file: no key is given"},
		{args: []string{key + public[1:]}, want: "--backup-recipient: recipient 1: not a public key"},
		{args: []string{key + sshKey + ", laptop"}, want: "remove any comma from the comment"},
		{env: []string{variable + sshKey + ", laptop," + public}, want: "remove any comma from the comment"},
		{args: []string{file + "comma"}, recipients: 1},
		{args: []string{key + private}, want: "holds a private key"},
		{args: []string{key + keyFile}, want: "holds a private key"},
		{args: []string{key + public, private}, want: "is not a flag"},
		{args: []string{file + "key"}, want: "holds a private key"},
		{args: []string{file + keyFile}, want: "in place of a path"},
		{env: []string{variable + `"` + private + `"`}, want: "holds a private key"},
		{args: []string{"--config-file=private.yml"}, env: []string{variable + public}, recipients: 1, want: "wins over"},
	} {
		c, warnings, err := Parse(append([]string{"--backup-dir=backups"}, tt.args...), tt.env)
		if err == nil {
			err = errors.Join(c.Validate(), c.ValidateStart())
		}
		said := fmt.Sprint(warnings, err)
		if len(c.Recipients) != tt.recipients || !strings.Contains(said, tt.want) || tt.want == "" && (err != nil || len(warnings) > 0) {
			t.Errorf("%d: %d recipients and %s, want %d and %q", i, len(c.Recipients), said, tt.recipients, tt.want)
		}
		if said += show(t, c); strings.Contains(said, private[20:]) {
			t.Errorf("%d: the private key is shown: %s", i, said)
		}
	}
}

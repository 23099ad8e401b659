package config

import (
	"errors"
	"fmt"
	"strings"

	"github.com/witan-kv/witan/internal/util/agefile"
)

// PublicKeys is a flag value like List, but repeating the flag adds to it: a key that is dropped
// would be missed only when a backup is needed.
type PublicKeys []string

// String implements flag.Value.
func (k *PublicKeys) String() string { return strings.Join(*k, ",") }

// Set implements flag.Value. cleanValue leaves such a value alone, because an SSH key may contain
// "//"; package agefile cuts off comments.
func (k *PublicKeys) Set(s string) error {
	var more List
	err := more.Set(s)
	*k = append(*k, more...)
	return err
}

// readRecipients checks the keys to which scheduled backups are encrypted, and sets Recipients.
func (c *Config) readRecipients() (err error) {
	var keys, files []string
	for _, key := range c.BackupRecipient {
		keys = append(keys, strings.Trim(key, `"'`)) // docker run --env-file keeps quotes
	}
	if c.BackupRecipientsFile != "" {
		files = []string{c.BackupRecipientsFile}
	}
	if c.Recipients, err = agefile.ReadRecipients(keys, files); err != nil {
		return fmt.Errorf("%s: %w%s", c.recipientFlags(), err, commaAdvice(keys))
	}
	if len(c.Recipients) == 0 && c.recipientFlags() != "" {
		return errors.New(c.recipientFlags() + ": no key is given; leave the setting out for backups without encryption")
	}
	return nil
}

// commaAdvice returns advice if a comma seems to have split the comment of an SSH key. The text after the
// comma must not be ignored, because it could also be a mistyped key.
func commaAdvice(keys []string) string {
	for i := 1; i < len(keys); i++ {
		isKey := strings.HasPrefix(keys[i], "ssh-") || strings.HasPrefix(keys[i], "age1")
		if !isKey && strings.HasPrefix(keys[i-1], "ssh-") {
			return "; commas separate recipients, so remove any comma from the comment of an SSH key"
		}
	}
	return ""
}

// recipientFlags names those flags for recipients that are set.
func (c *Config) recipientFlags() string {
	var set []string
	for _, name := range []string{"backup-recipient", "backup-recipients-file"} {
		if c.IsSet(name) {
			set = append(set, "--"+name)
		}
	}
	return strings.Join(set, " and ")
}

func (c *Config) recipientWarnings() []string {
	if c.recipientFlags() == "" || c.BackupDir != "" || c.BackupTo != "" {
		return nil
	}
	return []string{c.recipientFlags() + ": no effect without --backup-dir or --backup-to; only scheduled backups are encrypted"}
}

package agefile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"

	"filippo.io/age"
	"filippo.io/age/agessh"
	"golang.org/x/crypto/ssh"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// maxKeyFileBytes keeps a backup that is named in place of a key file out of memory.
const maxKeyFileBytes = 1 << 20

// pemPrivateKey ends the first and the last line of a private key of SSH.
const pemPrivateKey = "PRIVATE KEY-----"

var privateKey = regexp.MustCompile(`(?i)AGE-(SECRET-KEY|PLUGIN)-[-a-z0-9]*1[a-z0-9]{20}|` + pemPrivateKey)

// HoldsPrivateKey reports whether text has a private key in it, and so must not be shown.
func HoldsPrivateKey(text string) bool { return privateKey.MatchString(text) }

// Recipients are the public keys to which a file is encrypted. Without any, it is not encrypted.
type Recipients []age.Recipient

// CheckName refuses a file that would be named like an encrypted one without being encrypted, because people trust
// the name when they decide where to keep it. howToEncrypt is the cure that the error names.
func (r Recipients) CheckName(file, howToEncrypt string) error {
	if len(r) == 0 && strings.HasSuffix(file, Suffix) {
		return fmt.Errorf("%s would not be encrypted; %s, or choose a name without %s", file, howToEncrypt, Suffix)
	}
	return nil
}

// ReadRecipients parses keys, and those in files, one a line. Each key and each file must add a
// recipient, so that an unset shell variable does not turn encryption off.
func ReadRecipients(keys, files []string) (Recipients, error) {
	var all Recipients
	for i, key := range keys {
		more, err := parseRecipients(key)
		if err != nil {
			return nil, fmt.Errorf("recipient %d: %w", i+1, err)
		}
		all = append(all, more...)
	}
	more, err := readKeyFiles("recipients file", files, parseRecipients)
	if err != nil {
		return nil, err
	}
	all = append(all, more...)
	// Only an attempt shows whether the keys go together; post-quantum keys mix with no others.
	if err := all.Encrypt(io.Discard, func(io.Writer) error { return nil }); err != nil {
		return nil, err
	}
	return all, nil
}

// Identities are the private keys with which files are decrypted.
type Identities []age.Identity

// ReadIdentities parses the keys in files.
func ReadIdentities(files []string) (Identities, error) {
	return readKeyFiles("identity file", files, parseIdentities)
}

func parseRecipients(text string) ([]age.Recipient, error) {
	if HoldsPrivateKey(text) {
		return nil, errors.New("it holds a private key; give the public key, which age-keygen -y or ssh-keygen -y prints")
	}
	return parseLines(text, func(line string) (age.Recipient, error) {
		if r, err := age.ParseRecipients(strings.NewReader(line)); err == nil {
			return r[0], nil
		}
		if r, err := agessh.ParseRecipient(line); err == nil {
			return r, nil
		}
		if strings.HasPrefix(line, "age1") {
			return nil, errors.New("the key is mistyped or incomplete, or is for a plugin of age, which is not supported")
		}
		return nil, errors.New("not a public key; write age1…, ssh-ed25519 … or ssh-rsa … with at least 2048 bits")
	})
}

func parseIdentities(text string) ([]age.Identity, error) {
	if IsEncrypted([]byte(text)) {
		return nil, errors.New("it is itself encrypted; if a passphrase protects the identity, write --identity <(age -d FILE)")
	}
	if strings.Contains(text, pemPrivateKey) {
		return parseSSHIdentity(text)
	}
	return parseLines(text, func(line string) (age.Identity, error) {
		if id, err := age.ParseIdentities(strings.NewReader(line)); err == nil {
			return id[0], nil
		}
		switch {
		case strings.HasPrefix(line, "age1"), strings.HasPrefix(line, "ssh-"):
			return nil, errors.New("a public key cannot decrypt; name the file with the private key")
		case strings.HasPrefix(line, "AGE-PLUGIN-"):
			return nil, errors.New("plugins of age are not supported; pipe the backup from age -d")
		}
		return nil, errors.New("not a private key as age-keygen writes it, or mistyped")
	})
}

func parseSSHIdentity(text string) ([]age.Identity, error) {
	var pem []byte
	for line := range strings.Lines(text) {
		pem = append(pem, strings.TrimSpace(line)+"\n"...)
	}
	id, err := agessh.ParseIdentity(pem)
	if errors.As(err, new(*ssh.PassphraseMissingError)) {
		return nil, errors.New("a passphrase protects this SSH key; pipe the backup from age -d, which asks for it")
	} else if err != nil {
		return nil, errors.New("not an SSH key of the type Ed25519 or RSA, or damaged")
	}
	return []age.Identity{id}, nil
}

// parseLines returns the key of each line, at least one. A comment begins with # anywhere in a line.
func parseLines[K any](text string, parse func(line string) (K, error)) (keys []K, _ error) {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		line, _, _ = strings.Cut(line, "#")
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		key, err := parse(line)
		if err != nil && len(lines) > 1 {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		} else if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, errors.New("it holds no key")
	}
	return keys, nil
}

// readKeyFiles returns the keys of all files. kind names such a file in errors.
func readKeyFiles[K any](kind string, paths []string, parse func(text string) ([]K, error)) (all []K, _ error) {
	for _, path := range paths {
		if HoldsPrivateKey(path) {
			return nil, fmt.Errorf("%s: a private key was given in place of a path", kind)
		}
		text, err := readText(path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", kind, err)
		}
		keys, err := parse(text)
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", kind, path, err)
		}
		all = append(all, keys...)
	}
	return all, nil
}

// readText returns a key file as UTF-8 with line feeds. Files that were joined may have a byte order
// mark in any line.
func readText(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(transform.NewReader(f, byteOrderMark()), maxKeyFileBytes+1))
	if len(text) > maxKeyFileBytes {
		return "", fmt.Errorf("%s is too large for a file of keys", path)
	}
	return strings.NewReplacer("\ufeff", "", "\r\n", "\n", "\r", "\n").Replace(string(text)), err
}

// byteOrderMark decodes text that begins with such a mark, as PowerShell writes it, and passes all else.
func byteOrderMark() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

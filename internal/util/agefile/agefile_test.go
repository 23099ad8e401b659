package agefile

import (
	"bytes"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"filippo.io/age"
	"filippo.io/age/armor"
	"golang.org/x/crypto/ssh"
	"golang.org/x/text/encoding/unicode"

	"github.com/witan-kv/witan/internal/testutil/binaries"
)

// content fills two chunks of 64 KiB and a part of a third.
var content = bytes.Repeat([]byte("a secret "), 16_000)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

type keyPair struct{ public, private string }

func agePair() keyPair {
	id := must(age.GenerateX25519Identity())
	return keyPair{id.Recipient().String(), id.String()}
}

func quantumPair() keyPair {
	id := must(age.GenerateHybridIdentity())
	return keyPair{id.Recipient().String(), id.String()}
}

func sshPair() keyPair {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	public := ssh.MarshalAuthorizedKey(must(ssh.NewPublicKey(key.Public())))
	return keyPair{strings.TrimSpace(string(public)) + " ops@example.com", string(pem.EncodeToMemory(must(ssh.MarshalPrivateKey(key, ""))))}
}

// files writes each text to a file, and returns the paths.
func files(t *testing.T, texts ...string) (paths []string) {
	t.Helper()
	for _, text := range texts {
		path := filepath.Join(t.TempDir(), "keys")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, path)
	}
	return paths
}

func encrypt(t *testing.T, to Recipients) []byte {
	t.Helper()
	var file bytes.Buffer
	if err := to.Encrypt(&file, func(w io.Writer) error { _, err := w.Write(content); return err }); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func armored(file []byte) string {
	var text strings.Builder
	w := armor.NewWriter(&text)
	must(w.Write(file))
	must(0, w.Close())
	return text.String()
}

func decrypt(file io.Reader, identityFiles []string) ([]byte, error) {
	r, _, err := Decrypt(file, identityFiles)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	crlf := strings.NewReplacer("\n", "\r\n").Replace
	for name, save := range map[string]func(string) string{
		"clean":        func(s string) string { return s },
		"blank lines":  func(s string) string { return "\n \n" + s + "\n\n" },
		"BOM and CRLF": func(s string) string { return "\ufeff" + crlf(s) },
		"UTF-16": func(s string) string {
			return must(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(crlf(s)))
		},
	} {
		pairs := []keyPair{agePair(), sshPair()}
		list := "# 上 the operators\n  " + pairs[0].public + " # in the safe\n" + pairs[1].public + " \n"
		file := save(armored(encrypt(t, must(ReadRecipients(nil, files(t, save(list)))))))
		for _, pair := range pairs {
			identity := save("# created: today\n" + strings.ReplaceAll(pair.private+"\n", "\n", " \n"))
			if got, err := decrypt(strings.NewReader(file), files(t, agePair().private, identity)); err != nil || !bytes.Equal(got, content) {
				t.Errorf("%s, %s: %d bytes, %v", name, pair.public, len(got), err)
			}
		}
	}
}

func TestPostQuantumKeys(t *testing.T) {
	pair := quantumPair()
	file := encrypt(t, must(ReadRecipients([]string{pair.public}, nil)))
	if got, err := decrypt(bytes.NewReader(file), files(t, pair.private)); err != nil || !bytes.Equal(got, content) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
}

func TestBadKeysAreNamedButNotQuoted(t *testing.T) {
	pair, sshKey := agePair(), sshPair()
	recipients := func(keys, paths []string) error { _, err := ReadRecipients(keys, paths); return err }
	identities := func(paths ...string) error { _, _, err := Decrypt(strings.NewReader(""), paths); return err }
	for i, tt := range []struct {
		err  error
		want string
	}{
		{recipients([]string{pair.public, pair.private}, nil), "recipient 2: it holds a private key"},
		{recipients([]string{strings.ToLower(pair.private)}, nil), "it holds a private key"},
		{recipients([]string{quantumPair().private}, nil), "it holds a private key"},
		{recipients([]string{sshKey.private}, nil), "it holds a private key"},
		{recipients([]string{pair.private[3:]}, nil), "not a public key"},
		{recipients([]string{pair.public[:40]}, nil), "mistyped or incomplete"},
		{recipients([]string{pair.public + " " + pair.public}, nil), "mistyped or incomplete"},
		{recipients([]string{""}, nil), "recipient 1: it holds no key"},
		{recipients([]string{pair.public, quantumPair().public}, nil), "post-quantum"},
		{recipients(nil, files(t, "# public key: "+pair.public+"\n"+pair.private)), "keys: it holds a private key"},
		{recipients(nil, files(t, pair.public+"\r\n\r\nalice\r\n")), "keys: line 3: not a public key"},
		{recipients([]string{pair.public}, files(t, "# nobody\n")), "keys: it holds no key"},
		{recipients(nil, []string{pair.private}), "in place of a path"},
		{recipients(nil, []string{"missing"}), "recipients file: open missing"},
		{identities(pair.private), "in place of a path"},
		{identities(files(t, pair.public)...), "a public key cannot decrypt"},
		{identities(files(t, pair.private[:70])...), "mistyped"},
		{identities(files(t, sshKey.private[:200])...), "damaged"},
		{identities(files(t, "AGE-PLUGIN-YUBIKEY-1QQ")...), "plugins"},
		{identities(files(t, armored(nil))...), "passphrase"},
		{identities(files(t, strings.Repeat("#", maxKeyFileBytes+1))...), "too large"},
	} {
		if tt.err == nil || !strings.Contains(tt.err.Error(), tt.want) {
			t.Errorf("%d: got %v, want %q", i, tt.err, tt.want)
		} else if text := strings.ToUpper(tt.err.Error()); strings.Contains(text, pair.private[20:40]) || HoldsPrivateKey(text) {
			t.Errorf("%d: the key is shown: %v", i, tt.err)
		}
	}
}

func TestFilesThatCannotBeDecrypted(t *testing.T) {
	pair := agePair()
	to, identity := must(ReadRecipients([]string{pair.public}, nil)), files(t, pair.private)
	file := encrypt(t, to)
	payload := bytes.Index(file, []byte("\n--- ")) + 49 + 16 // after the MAC's line and the nonce
	altered := func(at int) []byte { b := slices.Clone(file); b[at] ^= 1; return b }
	passphrase := must(age.NewScryptRecipient("word"))
	passphrase.SetWorkFactor(1)
	broken := errors.New("the connection broke")
	var abandoned bytes.Buffer
	if err := to.Encrypt(&abandoned, func(w io.Writer) error { must(w.Write(content)); return broken }); !errors.Is(err, broken) {
		t.Errorf("a failed write: %v", err)
	}
	for name, tt := range map[string]struct {
		file       []byte
		identities []string
		want       error
	}{
		"no identity":         {file, nil, ErrNoIdentity},
		"another identity":    {file, files(t, agePair().private), errWrongIdentity},
		"a passphrase":        {encrypt(t, Recipients{passphrase}), identity, errPassphrase},
		"cut in the header":   {file[:60], identity, ErrDamaged},
		"cut after the nonce": {file[:payload], identity, ErrDamaged},
		"cut after a chunk":   {file[:payload+64<<10+16], identity, ErrDamaged},
		"cut at the end":      {file[:len(file)-1], identity, ErrDamaged},
		"cut armor":           {[]byte(armored(file)[:100_000]), identity, ErrDamaged},
		"altered MAC":         {altered(payload - 30), identity, ErrDamaged},
		"altered first chunk": {altered(payload), identity, ErrDamaged},
		"altered last chunk":  {altered(len(file) - 1), identity, ErrDamaged},
		"something follows":   {append(slices.Clone(file), '\n'), identity, ErrDamaged},
		"the writer failed":   {abandoned.Bytes(), identity, ErrDamaged},
	} {
		if _, err := decrypt(bytes.NewReader(tt.file), tt.identities); !errors.Is(err, tt.want) {
			t.Errorf("%s: got %v, want %v", name, err, tt.want)
		}
	}
	for _, after := range []int{0, 100, 1000, 100_000} {
		if _, err := decrypt(io.MultiReader(bytes.NewReader(file[:after]), iotest.ErrReader(broken)), identity); !errors.Is(err, broken) {
			t.Errorf("a source that fails after %d bytes: %v", after, err)
		}
	}
	// A caller that peeks at the first bytes would lose this error.
	if _, _, err := Decrypt(bytes.NewReader(altered(payload)), identity); !errors.Is(err, ErrDamaged) {
		t.Errorf("before the first read: %v", err)
	}
}

func TestTheAgeProgram(t *testing.T) {
	if testing.Short() {
		t.Skip("needs another program")
	}
	program := binaries.Program(t, "age")
	run := func(in []byte, args ...string) []byte {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Stdin, cmd.Stderr = bytes.NewReader(in), t.Output()
		return must(cmd.Output())
	}
	for _, pair := range []keyPair{agePair(), sshPair()} {
		identity := files(t, pair.private)
		if got := run(encrypt(t, must(ReadRecipients([]string{pair.public}, nil))), "-d", "-i", identity[0]); !bytes.Equal(got, content) {
			t.Errorf("%s: age has decrypted %d other bytes", pair.public, len(got))
		}
		for _, form := range []string{"--encrypt", "--armor"} {
			if got, err := decrypt(bytes.NewReader(run(content, form, "-r", pair.public)), identity); err != nil || !bytes.Equal(got, content) {
				t.Errorf("%s, %s: %d bytes, %v", pair.public, form, len(got), err)
			}
		}
	}
}

package pemfile_test

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/witan-kv/witan/internal/testutil/tlstest"
	"github.com/witan-kv/witan/internal/util/pemfile"
)

func read(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func file(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func block(kind string, headers map[string]string) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Headers: headers, Bytes: []byte("odd")}))
}

func TestWaysOfSaving(t *testing.T) {
	ca := tlstest.NewCA(t)
	cert := ca.Issue("a")
	utf16 := func(order unicode.Endianness, bom unicode.BOMPolicy) func(string) string {
		return func(s string) string {
			s, _ = unicode.UTF16(order, bom).NewEncoder().String(strings.ReplaceAll(s, "\n", "\r\n"))
			return s
		}
	}
	for name, save := range map[string]func(string) string{
		"BOM":        func(s string) string { return "\ufeff" + s },
		"CRLF":       strings.NewReplacer("\n", "\r\n").Replace,
		"CRLF twice": strings.NewReplacer("\n", "\r\r\n").Replace,
		"CR":         strings.NewReplacer("\n", "\r").Replace,
		"indented":   strings.NewReplacer("\n", " \n  ").Replace,
		"no last LF": strings.TrimSpace,
		"with text":  func(s string) string { return "Bag Attributes\n# " + strings.ReplaceAll(s, "\n", "\n# ") + "\n" + s },
		"UTF-16":     utf16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE":   utf16(unicode.BigEndian, unicode.UseBOM),
	} {
		joined := file(t, save(read(t, cert.File))+save(read(t, ca.File))+save(read(t, cert.KeyFile))) // as by cat
		if pair, err := pemfile.KeyPair(joined, joined); err != nil || len(pair.Certificate) != 2 || !pair.Leaf.Equal(cert.Leaf) {
			t.Errorf("%s: %v", name, err)
		}
		if cas, skipped, err := pemfile.Authorities(joined); len(cas) != 2 || skipped != nil || err != nil {
			t.Errorf("%s: %d CAs, %v, %v", name, len(cas), skipped, err)
		}
	}
	mixed := read(t, cert.File) + utf16(unicode.LittleEndian, unicode.UseBOM)(read(t, ca.File))
	if _, _, err := pemfile.Authorities(file(t, mixed)); err == nil || !strings.Contains(err.Error(), "save it as UTF-8") {
		t.Errorf("UTF-16 after UTF-8: %v", err)
	}
	key, _ := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if _, err := pemfile.KeyPair(file(t, string(cert.Leaf.Raw)), file(t, string(key))); err != nil {
		t.Errorf("DER: %v", err)
	}
}

func TestOddEntriesOfABundle(t *testing.T) {
	ca := read(t, tlstest.NewCA(t).File)
	for content, want := range map[string]string{
		block("CERTIFICATE", nil) + ca:              "1 [the certificate in line 1: x509: malformed certificate] <nil>",
		strings.Replace(ca, "\nM", "\n!", 1) + ca:   "1 [the PEM block in line 1 is damaged] <nil>",
		ca[:100] + "\n" + ca:                        "1 [the PEM block in line 1 is damaged] <nil>",
		block("X509 CRL", nil) + ca:                 "1 [] <nil>",
		ca + ca[:len(ca)-4]:                         "1 [the last PEM block is cut off] <nil>",
		block("CERTIFICATE", nil):                   "0 [] the certificate in line 1: x509: malformed certificate",
		block("PKCS7", nil):                         `0 [] there is no PEM block of type CERTIFICATE; the first is "PKCS7"`,
		"<html>":                                    "0 [] the file is neither PEM nor DER",
		"\x30\x82\x04\x00\x02\x01\x03\x30\x82\x03a": "0 [] this is a PKCS #12 archive; convert it to PEM with openssl pkcs12 -noenc",
	} {
		cas, skipped, err := pemfile.Authorities(file(t, content))
		if got := fmt.Sprint(len(cas), skipped, err); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestKeyPairErrors(t *testing.T) {
	cert := tlstest.NewCA(t).Issue("a")
	text, key := read(t, cert.File), read(t, cert.KeyFile)
	for _, tt := range []struct{ cert, key, want string }{
		{text, block("ENCRYPTED PRIVATE KEY", nil), "encrypted with a passphrase"},
		{text, block("RSA PRIVATE KEY", map[string]string{"Proc-Type": "4,ENCRYPTED"}), "encrypted with a passphrase"},
		{text + text[:100], key, "cut off"},
		{key, text, "no PEM block of type CERTIFICATE"},
		{text, "", "the key: the file is empty"},
	} {
		if _, err := pemfile.KeyPair(file(t, tt.cert), file(t, tt.key)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("got %v, want %s", err, tt.want)
		}
	}
}

package token

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/golang-jwt/jwt/v5"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func save(t *testing.T, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func inPEM(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

// savePair writes a key as openssl genpkey and openssl pkey -pubout do.
func savePair(t *testing.T, key crypto.Signer) (private, public string) {
	t.Helper()
	return save(t, inPEM("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key)))), save(t, inPEM("PUBLIC KEY", must(x509.MarshalPKIXPublicKey(key.Public()))))
}

func ecKey(curve elliptic.Curve) *ecdsa.PrivateKey {
	return must(ecdsa.GenerateKey(curve, rand.Reader))
}

func TestEveryMethod(t *testing.T) {
	table := sample(t)
	for methods, key := range map[string]crypto.Signer{
		"RS256 RS384 RS512 PS256 PS384 PS512": must(rsa.GenerateKey(rand.Reader, 1280)),

		"ES256": ecKey(elliptic.P256()), "ES384": ecKey(elliptic.P384()), "ES512": ecKey(elliptic.P521()),
		"EdDSA": ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)),
	} {
		private, public := savePair(t, key)
		for _, method := range strings.Fields(methods) {
			spec := "jwt,ttl=24h,sign-method=" + method
			token := issue(t, New(parse(t, spec+",priv-key="+private+",pub-key="+public)), table)
			expect(t, method, New(parse(t, spec+",priv-key="+private)), table, token, true)
			verifier := New(parse(t, spec+",pub-key="+public))
			expect(t, method+", verifying only", verifier, table, token, true)
			if _, err := verifier.Issue(table, alice); err == nil || !strings.Contains(err.Error(), "has no priv-key") {
				t.Errorf("%s: a login without a private key: %v", method, err)
			}
		}
	}
}

func TestKeysAsPeopleSaveThem(t *testing.T) {
	rsaKey, ec := must(rsa.GenerateKey(rand.Reader, 1024)), ecKey(elliptic.P256())
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	cert := must(x509.CreateCertificate(rand.Reader, template, template, ec.Public(), ec))
	sec1, pkix := must(x509.MarshalECPrivateKey(ec)), must(x509.MarshalPKIXPublicKey(ec.Public()))
	both := slices.Concat(inPEM("EC PARAMETERS", []byte{6, 0}), inPEM("EC PRIVATE KEY", sec1), inPEM("CERTIFICATE", cert))
	windows := func(text []byte) []byte { return []byte("\ufeff" + strings.ReplaceAll(string(text), "\n", "\r\n")) }
	for name, c := range map[string]struct {
		method          string
		private, public []byte
	}{
		"PKCS #1":  {"RS256", inPEM("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rsaKey)), inPEM("RSA PUBLIC KEY", x509.MarshalPKCS1PublicKey(&rsaKey.PublicKey))},
		"one file": {"ES256", both, both},
		"DER":      {"ES256", sec1, pkix},
		"Windows":  {"ES256", windows(both), windows(inPEM("PUBLIC KEY", pkix))},
	} {
		if _, err := Parse(fmt.Sprintf("jwt,sign-method=%s,priv-key=%s,pub-key=%s", c.method, save(t, c.private), save(t, c.public)), ""); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTokensOfOtherIssuers(t *testing.T) {
	table, secret := sample(t), []byte("secret\n")
	s := New(parse(t, "jwt,sign-method=HS256,priv-key="+save(t, secret)))
	tomorrow, yesterday := time.Now().Add(24*time.Hour).Unix(), time.Now().Add(-24*time.Hour).Unix()
	for _, c := range []struct {
		claim string
		value any
		holds bool
	}{
		{"exp", tomorrow, true}, {"aud", "etcd", true}, {"iat", tomorrow, true}, {"revision", 1e30, true},
		{"exp", yesterday, false}, {"nbf", tomorrow, false}, {"username", "bob", false}, {"username", 7, false},
		{"revision", table.Version - 1, true}, {"revision", table.Version - 2, false}, // the last change has enabled auth
		{"revision", -1, false}, {"revision", nil, false}, {"revision", "9", false},
	} {
		all := jwt.MapClaims{"username": alice, "revision": table.Version}
		all[c.claim] = c.value
		expect(t, fmt.Sprint(c.claim, " ", c.value), s, table, must(jwt.NewWithClaims(jwt.SigningMethodHS256, all).SignedString(secret)), c.holds)
	}
	good := jwt.MapClaims{"username": alice, "revision": table.Version}
	expect(t, "another secret", s, table, must(jwt.NewWithClaims(jwt.SigningMethodHS256, good).SignedString([]byte("secret"))), false)
	expect(t, "another method", s, table, must(jwt.NewWithClaims(jwt.SigningMethodHS512, good).SignedString(secret)), false)
	expect(t, "no signature", s, table, must(jwt.NewWithClaims(jwt.SigningMethodNone, good).SignedString(jwt.UnsafeAllowNoneSignatureType)), false)
	expect(t, "a simple token", s, table, issue(t, New(Config{}), table), false)
}

func TestUseDoesNotProlongAJWT(t *testing.T) {
	config := parse(t, "jwt,sign-method=HS512,ttl=10m,priv-key="+save(t, []byte("secret")))
	synctest.Test(t, func(t *testing.T) {
		table, issuer, other := sample(t), New(config), New(config)
		token := issue(t, issuer, table)
		time.Sleep(10*time.Minute - time.Second)
		for _, holds := range []bool{true, false} {
			expect(t, "at the issuer", issuer, table, token, holds)
			expect(t, "at another member", other, table, token, holds)
			time.Sleep(time.Second)
		}
	})
}

func TestWrongFlags(t *testing.T) {
	private, public := savePair(t, ecKey(elliptic.P256()))
	_, foreign := savePair(t, ecKey(elliptic.P256()))
	const es = "jwt,sign-method=ES256,"
	for spec, cause := range map[string]string{
		"JWT":                            `"JWT" is not a kind of token`,
		"jwt":                            `sign-method is "", and must be RS256,`,
		"jwt,sign-method=none":           `sign-method is "none"`,
		"jwt,sign-method":                "sign-method has no value",
		es + "ttl=1m,ttl=2m":             "ttl is given twice",
		es + "ttl=300":                   `ttl is "300", and must be a time`,
		es:                               "needs priv-key, or pub-key",
		es + "priv-key=" + private + "x": "no such file",
		es + "priv-key=" + public:        `no PEM block of type PRIVATE KEY; the first is "PUBLIC KEY"`,
		es + "pub-key=" + private:        `no PEM block of type PUBLIC KEY; the first is "PRIVATE KEY"`,
		es + "priv-key=" + private + ",pub-key=" + foreign:                    "does not belong to",
		es + "priv-key=" + save(t, inPEM("ENCRYPTED PRIVATE KEY", []byte{1})): "passphrase",
		es + "priv-key=" + save(t, inPEM("OPENSSH PRIVATE KEY", []byte{1})):   "openssl genpkey",
		"jwt,sign-method=ES384,pub-key=" + public:                             "needs an ECDSA key on the curve P-384",
		"jwt,sign-method=PS256,priv-key=" + private:                           "needs an RSA key",
		"jwt,sign-method=EdDSA,priv-key=" + private:                           "needs an Ed25519 key",
		"jwt,sign-method=HS256,pub-key=" + public:                             "needs priv-key",
		"jwt,sign-method=HS256,priv-key=" + save(t, nil):                      "the file is empty",
	} {
		c, err := Parse(spec, "300")
		if err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: got %v, want %q", spec, err, cause)
		}
		if _, err := New(c).Issue(sample(t), alice); err == nil {
			t.Errorf("%s: a token is issued", spec)
		}
	}
}

func TestHarmlessFlags(t *testing.T) {
	for ttl, want := range map[string]time.Duration{"": defaultTTL, "0": defaultTTL, "7": 7 * time.Second, "1h": time.Hour, "1d": 24 * time.Hour} {
		c, err := Parse("simple,ttl=1m", ttl)
		if idle := New(c).idle; err != nil || idle != want || !slices.Equal(c.Ignored, []string{"ttl"}) {
			t.Errorf("%q: %v, ignoring %v: %v", ttl, idle, c.Ignored, err)
		}
	}
	if _, err := Parse("", "-1"); err == nil || err.Error() != `--auth-token-ttl: "-1" is not a number of seconds` {
		t.Errorf("a negative time: %v", err)
	}
}

package token

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/witan-kv/witan/internal/pemfile"
)

// defaultTTL is etcd's, for both kinds of token.
const defaultTTL = 5 * time.Minute

const methods = "RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, EdDSA, HS256, HS384 or HS512"

// Config says which tokens a Signer uses. The zero Config means simple ones with etcd's TTL.
type Config struct {
	// Ignored lists the options of --auth-token that have no effect. etcd starts with those too.
	Ignored []string

	idle time.Duration
	jwt  *jsonWeb // nil for simple tokens
}

// Parse reads the value of --auth-token, and the key files that it names. idle is the value of
// --auth-token-ttl, which only simple tokens have; 0 means five minutes.
func Parse(spec string, idle time.Duration) (Config, error) {
	kind, rest, _ := strings.Cut(spec, ",")
	options, known := map[string]string{}, []string{"sign-method", "pub-key", "priv-key", "ttl"}
	c := Config{idle: max(idle, 0)}
	for option := range strings.FieldsFuncSeq(rest, func(r rune) bool { return r == ',' }) {
		name, value, hasValue := strings.Cut(option, "=")
		name = strings.TrimSpace(name)
		switch _, twice := options[name]; {
		case kind != "jwt" || !slices.Contains(known, name):
			c.Ignored = append(c.Ignored, name)
		case !hasValue:
			return Config{}, fmt.Errorf("the option %s has no value", name)
		case twice:
			return Config{}, fmt.Errorf("the option %s is given twice", name)
		}
		options[name] = value
	}
	var err error
	switch kind {
	case "", "simple":
	case "jwt":
		c.jwt, err = parseJWT(options)
	default:
		err = fmt.Errorf("%q is not a kind of token; use simple, or jwt,sign-method=METHOD,priv-key=FILE", kind)
	}
	return c, err
}

func parseJWT(options map[string]string) (j *jsonWeb, err error) {
	name := options["sign-method"]
	j = &jsonWeb{method: jwt.GetSigningMethod(name)}
	if j.method == nil || j.method == jwt.SigningMethodNone {
		return nil, fmt.Errorf("sign-method is %q, and must be %s", name, methods)
	}
	if j.ttl, err = time.ParseDuration(cmp.Or(options["ttl"], defaultTTL.String())); err != nil || j.ttl < time.Second {
		return nil, fmt.Errorf("ttl is %q, and must be a time of at least 1s, such as 10m", options["ttl"])
	}
	if _, shared := j.method.(*jwt.SigningMethodHMAC); shared {
		return j, j.readSecret(options["priv-key"])
	}
	if err := j.readKeys(options["priv-key"], options["pub-key"]); err != nil {
		return nil, err
	}
	return j, j.checkKeys()
}

// readSecret takes every byte of the file, as etcd does, because other issuers must have the same.
func (j *jsonWeb) readSecret(path string) error {
	if path == "" {
		return fmt.Errorf("sign-method %s needs priv-key, the file with the secret", j.method.Alg())
	}
	secret, err := os.ReadFile(path)
	if err == nil && len(secret) == 0 {
		err = errors.New("the file is empty")
	}
	if err != nil {
		return fmt.Errorf("priv-key %s: %w", path, err)
	}
	j.private, j.public = secret, secret
	return nil
}

func (j *jsonWeb) readKeys(privatePath, publicPath string) (err error) {
	if privatePath == "" && publicPath == "" {
		return errors.New("jwt needs priv-key, or pub-key if others issue the tokens")
	}
	if publicPath != "" {
		if j.public, err = pemfile.PublicKey(publicPath); err != nil {
			return fmt.Errorf("pub-key %s: %w", publicPath, err)
		}
	}
	if privatePath == "" {
		return nil
	}
	private, err := pemfile.PrivateKey(privatePath)
	if err != nil {
		return fmt.Errorf("priv-key %s: %w", privatePath, err)
	}
	own, ok := private.Public().(interface{ Equal(crypto.PublicKey) bool })
	if j.public != nil && (!ok || !own.Equal(j.public)) {
		return fmt.Errorf("pub-key %s does not belong to priv-key %s", publicPath, privatePath)
	}
	j.private, j.public = private, private.Public()
	return nil
}

// checkKeys refuses keys that do not suit the method. Otherwise that would show only at the first login.
func (j *jsonWeb) checkKeys() error {
	var suits bool
	var needs string
	switch m := j.method.(type) {
	case *jwt.SigningMethodECDSA:
		key, ok := j.public.(*ecdsa.PublicKey)
		suits, needs = ok && key.Params().BitSize == m.CurveBits, fmt.Sprintf("an ECDSA key on the curve P-%d", m.CurveBits)
	case *jwt.SigningMethodEd25519:
		_, suits = j.public.(ed25519.PublicKey)
		needs = "an Ed25519 key"
	default:
		key, ok := j.public.(*rsa.PublicKey)
		suits, needs = ok && key.N.BitLen() >= 1024, "an RSA key of at least 1024 bits"
	}
	if !suits {
		return fmt.Errorf("sign-method %s needs %s, and the key is of another kind", j.method.Alg(), needs)
	}
	return nil
}

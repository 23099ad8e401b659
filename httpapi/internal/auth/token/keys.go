package token

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"errors"
	"fmt"
	"os"

	"github.com/golang-jwt/jwt/v5"

	"github.com/witan-kv/witan/internal/util/pemfile"
)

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

// checkKeys rejects keys that do not suit the method. Otherwise that would show only at the first login.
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

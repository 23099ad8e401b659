package pemfile

import (
	"crypto"
	"crypto/x509"
	"errors"
	"slices"
)

const publicKey = "PUBLIC KEY"

// PrivateKey returns the first private key of a file, in PKCS #8, PKCS #1 or SEC 1.
func PrivateKey(path string) (crypto.Signer, error) {
	b, err := readKey(path)
	if err != nil {
		return nil, err
	}
	key, _ := x509.ParsePKCS8PrivateKey(b.Bytes)
	if signer, ok := key.(crypto.Signer); ok {
		return signer, nil
	}
	if key, err := x509.ParsePKCS1PrivateKey(b.Bytes); err == nil {
		return key, nil
	}
	if key, err := x509.ParseECPrivateKey(b.Bytes); err == nil {
		return key, nil
	}
	return nil, errors.New("this is no RSA, ECDSA or Ed25519 private key in PKCS #8, PKCS #1 or SEC 1; openssl genpkey makes one")
}

// PublicKey returns the first public key of a file, or else that of its first certificate.
func PublicKey(path string) (crypto.PublicKey, error) {
	blocks, err := readBlocks(path, publicKey)
	if err != nil {
		if blocks, _ = readBlocks(path, certificate); blocks == nil {
			return nil, err
		}
	}
	i := slices.IndexFunc(blocks, func(b block) bool { return b.err == nil })
	if i < 0 {
		return nil, blocks[0].err
	}
	der := blocks[i].Bytes
	if key, err := x509.ParsePKIXPublicKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParsePKCS1PublicKey(der); err == nil {
		return key, nil
	}
	if cert, err := x509.ParseCertificate(der); err == nil {
		return cert.PublicKey, nil
	}
	return nil, errors.New("this is neither a public key nor a certificate; openssl pkey -pubout makes one from the private key")
}

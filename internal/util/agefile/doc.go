// Package agefile encrypts and decrypts streams in the format of age, and reads the keys for that:
// those of age-keygen, and SSH keys of the types Ed25519 and RSA.
//
// No error quotes a key or a line of a key file, because a private key may stand in any place where
// a public key or a path is expected. For that reason the library's parse errors are dropped.
package agefile

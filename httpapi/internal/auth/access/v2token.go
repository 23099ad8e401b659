package access

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"strings"
	"time"

	"github.com/witan-kv/witan/cluster/v2auth"
)

// While only v2 has auth enabled, its users need tokens for the v3 API. The only secret that all members
// share then is the hash of the password. Backups hold that too, so a mere signature by it would make root of
// everybody who has a backup. Instead the token is the password itself, encrypted under the hash, and is checked
// like any password. Making one needs the password, and reading one needs the hash.
//
//	v2.NAME.SEALED    both in base64; SEALED holds the end in Unix seconds, and the padded password
//
// Only if the password ends in a zero byte, as the padding does, one more byte follows with its length.

const (
	v2TokenPrefix = "v2."
	v2TokenTTL    = 5 * time.Minute
	endBytes      = 8
	paddedBytes   = 72 // the longest password
)

var tokenText = base64.RawURLEncoding

func v2TokenCipher(hash string) cipher.AEAD {
	key := sha256.Sum256([]byte("witan: token of v2's root\x00" + hash))
	block, _ := aes.NewCipher(key[:])              // fails only for another length of key
	aead, _ := cipher.NewGCMWithRandomNonce(block) // fails only for another cipher
	return aead
}

// sealV2Token returns the token of a user whose password was accepted.
func sealV2Token(who v2auth.Caller, secret string) string {
	plain := make([]byte, endBytes+paddedBytes)
	binary.BigEndian.PutUint64(plain, uint64(time.Now().Add(v2TokenTTL).Unix()))
	if n := copy(plain[endBytes:], secret); strings.HasSuffix(secret[:n], "\x00") {
		plain = append(plain, byte(n))
	}
	sealed := v2TokenCipher(who.Hash).Seal(nil, nil, plain, nil) //nolint:gosec // this cipher draws a random nonce itself
	return v2TokenPrefix + tokenText.EncodeToString([]byte(who.User)) + "." + tokenText.EncodeToString(sealed)
}

// openV2Token returns the user and the password in a token that has not ended. The caller must check them.
func openV2Token(table *v2auth.Table, token string) (name, secret string, ok bool) {
	rest, marked := strings.CutPrefix(token, v2TokenPrefix)
	nameText, sealedText, _ := strings.Cut(rest, ".")
	user, nameErr := tokenText.DecodeString(nameText)
	sealed, sealedErr := tokenText.DecodeString(sealedText)
	hash := table.Users[string(user)].Hash
	if !marked || nameErr != nil || sealedErr != nil || hash == "" {
		return "", "", false
	}
	plain, err := v2TokenCipher(hash).Open(nil, nil, sealed, nil)
	if err != nil || len(plain) < endBytes+paddedBytes || time.Now().Unix() > int64(binary.BigEndian.Uint64(plain)) {
		return "", "", false
	}
	padded, length := string(plain[endBytes:][:paddedBytes]), plain[endBytes+paddedBytes:]
	if len(length) > 0 {
		return string(user), padded[:min(length[0], paddedBytes)], true
	}
	return string(user), strings.TrimRight(padded, "\x00"), true
}

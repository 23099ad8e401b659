package password

import (
	"errors"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"
)

// Earlier releases of etcd took a password of any length, and bcrypt hashed its first 72 bytes.
func TestImportedLongPassword(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("0123456789", 10)
	hash, err := bcrypt.GenerateFromPassword([]byte(long[:maxPasswordBytes]), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	c := NewChecker(bcrypt.MinCost)
	for password, want := range map[string]error{
		long: nil, long[:maxPasswordBytes]: nil, long[:maxPasswordBytes-1]: ErrWrong, "x" + long[1:]: ErrWrong,
	} {
		if err := c.Check(t.Context(), Attempt{User: "alice", Password: password, Hash: string(hash)}); !errors.Is(err, want) {
			t.Errorf("%q: %v, want %v", password, err, want)
		}
	}
	if _, err := c.Hash(t.Context(), long); !errors.Is(err, ErrUnusable) {
		t.Errorf("a new password of %d bytes: %v", len(long), err)
	}
}

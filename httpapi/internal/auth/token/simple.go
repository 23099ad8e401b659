package token

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/v3auth"
)

// simpleLife is the least time for which a simple token is accepted by a member that does not know it.
// It is far above any difference between the members' clocks.
const simpleLife = 24 * time.Hour

// simple is the default kind of token: USER.VERSION.SECOND.MAC, signed with the table's TokenKey.
//
// As in etcd, a token ends when it is not used for some time, and use keeps it alive without limit. But
// members do not tell each other of uses. So each counts the time from the last use that it has seen, and
// one that does not know a token, as after a restart or a failover, takes it to be in use if it is
// younger than life.
type simple struct{ life time.Duration }

func (simple) sign(t *v3auth.Table, user string, now time.Time) (string, claims, error) {
	if len(t.TokenKey) == 0 {
		return "", claims{}, status.Error(codes.Internal, "etcdserver: the cluster has no key to sign tokens; disable and enable auth")
	}
	c := claims{user: user, version: t.Version}
	return encodeSimple(t, c, now.Unix()), c, nil
}

// encodeSimple returns the token for a login. The MAC covers the password's hash as well, because a
// cluster that is recovered from a member that lagged uses some versions again.
func encodeSimple(t *v3auth.Table, c claims, second int64) string {
	text := fmt.Sprintf("%s.%d.%d.", base64.RawURLEncoding.EncodeToString([]byte(c.user)), c.version, second)
	mac := hmac.New(sha256.New, t.TokenKey)
	mac.Write([]byte(text + t.Users[c.user].Hash))
	return text + base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

func (s simple) parse(t *v3auth.Table, token string, now time.Time) (claims, bool) {
	fields := strings.SplitN(token, ".", 4)
	if len(fields) != 4 || len(t.TokenKey) == 0 {
		return claims{}, false
	}
	// A field that cannot be decoded fails the comparison of the whole token.
	user, _ := base64.RawURLEncoding.DecodeString(fields[0])
	version, _ := strconv.ParseUint(fields[1], 10, 64)
	second, _ := strconv.ParseInt(fields[2], 10, 64)
	c := claims{user: string(user), version: version}
	if t.Users[c.user].Hash == "" {
		return claims{}, false // no login gives such a token, and a removed member could sign it for ever
	}
	return c, hmac.Equal([]byte(token), []byte(encodeSimple(t, c, second))) && now.Sub(time.Unix(second, 0)) <= s.life
}

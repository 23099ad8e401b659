package token

import (
	"time"

	"github.com/golang-jwt/jwt/v5"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/v3auth"
)

// jsonWeb is the kind of token that --auth-token jwt selects: a JSON Web Token with etcd's claims. Whoever
// has the private key can issue one. It ends at its claim exp, if it has one, whether it is used or not.
type jsonWeb struct {
	method          jwt.SigningMethod
	private, public any // private is nil if tokens are only verified
	ttl             time.Duration
}

func (j *jsonWeb) sign(t *v3auth.Table, user string, now time.Time) (string, claims, error) {
	if j.private == nil {
		return "", claims{}, status.Error(codes.FailedPrecondition,
			"etcdserver: this member issues no tokens, because its --auth-token has no priv-key; get one from their issuer")
	}
	expires := now.Add(j.ttl).Unix()
	token, err := jwt.NewWithClaims(j.method, jwt.MapClaims{"username": user, "revision": t.Version, "exp": expires}).SignedString(j.private)
	if err != nil {
		return "", claims{}, status.Errorf(codes.Internal, "etcdserver: the token cannot be signed: %v", err)
	}
	return token, claims{user: user, version: t.Version, expires: time.Unix(expires, 0)}, nil
}

// parse accepts only the configured method. The library checks the claims exp and nbf.
func (j *jsonWeb) parse(_ *v3auth.Table, token string, _ time.Time) (claims, bool) {
	all := jwt.MapClaims{}
	key := func(*jwt.Token) (any, error) { return j.public, nil }
	if _, err := jwt.ParseWithClaims(token, all, key, jwt.WithValidMethods([]string{j.method.Alg()})); err != nil {
		return claims{}, false
	}
	user, _ := all["username"].(string)
	revision, _ := all["revision"].(float64)
	if user == "" || revision < 1 {
		return claims{}, false
	}
	c := claims{user: user, version: uint64(min(revision, 1<<63))} // issuers who do not know the revision name a huge one
	if exp, _ := all.GetExpirationTime(); exp != nil {
		c.expires = exp.Time
	}
	return c, true
}

package token

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/util/timefmt"
)

// defaultTTL is etcd's, for both kinds of token.
const defaultTTL = 5 * time.Minute

const methods = "RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, EdDSA, HS256, HS384 or HS512"

// Config says which tokens a Signer uses. The zero Config means simple ones with etcd's TTL.
type Config struct {
	// Ignored lists the options of --auth-token that have no effect. etcd starts with those too.
	Ignored []string

	idle   time.Duration
	format format // nil for simple tokens
}

// Parse reads the values of --auth-token and --auth-token-ttl, and the key files that they name. With an
// error it returns a Config under which no token is issued or accepted.
func Parse(spec, ttl string) (Config, error) {
	c, err := parseKind(spec)
	if err != nil {
		return Config{format: unusable{}}, fmt.Errorf("--auth-token: %w", err)
	}
	if c.idle, err = parseIdle(ttl); err != nil {
		return Config{format: unusable{}}, fmt.Errorf("--auth-token-ttl: %w", err)
	}
	return c, nil
}

// parseIdle reads seconds, as etcd has them, or a time with a unit. 0 stands for the default.
func parseIdle(text string) (time.Duration, error) {
	if seconds, err := strconv.ParseUint(cmp.Or(text, "0"), 10, 64); err == nil {
		return time.Duration(min(seconds, uint64(math.MaxInt64/time.Second))) * time.Second, nil
	}
	if idle, err := timefmt.ParseDuration(text); err == nil && idle >= time.Second {
		return idle, nil
	}
	return 0, fmt.Errorf("%q is not a number of seconds", text)
}

func parseKind(spec string) (c Config, err error) {
	kind, rest, _ := strings.Cut(spec, ",")
	options, known := map[string]string{}, []string{"sign-method", "pub-key", "priv-key", "ttl"}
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
	switch kind {
	case "", "simple":
	case "jwt":
		c.format, err = parseJWT(options)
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

// unusable is the format of a member whose flags are wrong.
type unusable struct{}

func (unusable) sign(*v3auth.Table, string, time.Time) (string, claims, error) {
	return "", claims{}, status.Error(codes.FailedPrecondition,
		"etcdserver: this member issues no tokens, because its --auth-token or --auth-token-ttl is wrong; its log says how")
}

func (unusable) parse(*v3auth.Table, string, time.Time) (claims, bool) { return claims{}, false }

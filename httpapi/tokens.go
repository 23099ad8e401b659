package httpapi

import (
	"time"

	"github.com/witan-kv/witan/httpapi/internal/token"
)

// Tokens says which tokens the v3 API gives for a password. The zero Tokens means simple ones that end
// after five minutes without use.
type Tokens = token.Config

// ParseTokens reads the values of --auth-token and --auth-token-ttl, and the key files that they name.
func ParseTokens(spec string, ttl time.Duration) (Tokens, error) { return token.Parse(spec, ttl) }

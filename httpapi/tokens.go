package httpapi

import "github.com/witan-kv/witan/httpapi/internal/auth/token"

// Tokens says which tokens the v3 API gives for a password. The zero Tokens means simple ones that end
// after five minutes without use.
type Tokens = token.Config

// ParseTokens reads the values of --auth-token and --auth-token-ttl, and the key files that they name.
// With an error it returns Tokens under which none is issued or accepted.
func ParseTokens(spec, ttl string) (Tokens, error) { return token.Parse(spec, ttl) }

package cli

import "regexp"

var bracketedIPv4 = regexp.MustCompile(`^(https?://)?\[(\d+\.\d+\.\d+\.\d+)\]($|[:/])`)

// unbracketIPv4 turns https://[127.0.0.1]:2379 into https://127.0.0.1:2379. Many backup scripts use the first form,
// which etcdctl 3.4 accepts, but net/url allows brackets only around an IPv6 address.
func unbracketIPv4(endpoint string) string {
	return bracketedIPv4.ReplaceAllString(endpoint, "$1$2$3")
}

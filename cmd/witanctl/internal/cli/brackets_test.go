package cli

import "testing"

func TestOtherBracketsStay(t *testing.T) {
	for _, endpoint := range []string{
		"http://[::1]:2379", "[::ffff:127.0.0.1]:2379", "unix://[127.0.0.1]:2379", "http://host/[127.0.0.1]", "http://[127.0.0.1]0:2379",
	} {
		if got := unbracketIPv4(endpoint); got != endpoint {
			t.Errorf("%s became %s", endpoint, got)
		}
	}
}

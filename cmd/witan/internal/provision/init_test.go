package provision

import (
	"fmt"
	"testing"
)

func TestPasswordIn(t *testing.T) {
	for value, want := range map[string]string{
		"a-1\r": "a-1", "a+/=": "a+/=", `'a $b "#'`: `a $b "#`, `"it's" # root`: "it's", "old\nWITANCTL_PASSWORD='new'": "new",
		`"$SECRET"`: "", "$(cat f)": "", "''": "", "'open": "", "a b": "", "'a'b": "",
	} {
		if got := passwordIn(fmt.Sprintf(rootEnv, "url", value, "ca")); got != want {
			t.Errorf("%s: got %q, want %q", value, got, want)
		}
	}
}

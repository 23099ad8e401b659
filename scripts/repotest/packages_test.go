package repotest

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/formats"
)

// The message of the packages names the setting for each release to which a member can go back.
func TestPackagesWarnOfTheWayBack(t *testing.T) {
	for args, upgrade := range map[string]bool{"configure 1.0-1": true, "2": true, "configure": false, "1": false, "abort-upgrade 1.0-1": false} {
		// The script must not reach this machine's systemd.
		out, err := exec.CommandContext(t.Context(), "sh", "-c", "systemctl() { :; }; set -- "+args+"; . ../../deployments/packages/postinstall.sh").Output()
		if err != nil || strings.Contains(string(out), "WARNING") != upgrade {
			t.Errorf("%s: %v: %s", args, err, out)
		}
		for version := formats.ClusterInitial; upgrade && version < formats.Cluster; version++ {
			want := fmt.Sprintf("WITAN_MAX_CLUSTER_VERSION=%d .* %s", version, formats.OldestRelease(version))
			if !regexp.MustCompile(want).Match(out) {
				t.Errorf("%s: the message lacks %q", args, want)
			}
		}
	}
}

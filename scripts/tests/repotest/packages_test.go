package repotest

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/formats"
)

// The message of the packages names the setting that keeps the way back to the last release open. It appears only
// if the cluster's version can rise.
func TestPackagesWarnOfTheWayBack(t *testing.T) {
	// The word after rpm's number is the installed version.
	for args, upgrade := range map[string]bool{
		"configure 0.11.0-1": true, "2 0.11.0": true, "configure 0.20.0-1": false,
		"configure " + formats.OldestRelease(formats.Cluster): false, "configure " + formats.OldestRelease(formats.Cluster-1): true,
		"configure": false, "1": false, "abort-upgrade 0.11.0-1": false,
	} {
		// The script must not reach this machine's systemd or rpm.
		script := "set -- " + args + `; was=$2; systemctl() { :; }; rpm() { echo 9.0.0; echo "$was"; }; . ../../../deployments/packages/postinstall.sh`
		out, err := exec.CommandContext(t.Context(), "sh", "-c", script).Output()
		if err != nil || strings.Contains(string(out), "WARNING") != upgrade {
			t.Errorf("%s: %v: %s", args, err, out)
		}
		if want := fmt.Sprint("WITAN_MAX_CLUSTER_VERSION=", formats.Cluster-1); upgrade && !strings.Contains(string(out), want) {
			t.Errorf("%s: the message lacks %q", args, want)
		}
	}
}

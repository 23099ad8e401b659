package location

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/witan-kv/witan/internal/util/shell"
)

// CheckNoUnservedData returns an error if a member would start empty in dir, right beside data that init or restore has
// created and that no member has opened. That happens if the command lacked the member's settings, or if its result
// was copied into dir instead of replacing it.
//
// Several members may share a parent directory, so siblings count only if the operator has named no directory.
func CheckNoUnservedData(dir string, isDefault bool) error {
	if HasData(dir) {
		return nil
	}
	nearby := entriesOf(dir)
	if isDefault {
		for _, sibling := range entriesOf(filepath.Dir(dir)) {
			if strings.HasSuffix(sibling, ".etcd") || filepath.Base(sibling) == "data" { // any other was moved aside
				nearby = append(nearby, sibling)
			}
		}
	}
	for _, other := range nearby {
		if found := (localDisk{}).Inspect(other); found.HasData && found.Intended && !found.Started {
			return fmt.Errorf("the data directory %s is empty, but %s holds the result of a restore or of init, which no member has served. "+
				"To serve it, pass --data-dir %[2]s. To start empty, move it elsewhere", shell.Quote(dir), shell.Quote(other))
		}
	}
	return nil
}

func entriesOf(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // the start reports a directory that cannot be read
	for _, e := range entries {
		paths = append(paths, filepath.Join(dir, e.Name()))
	}
	return paths
}

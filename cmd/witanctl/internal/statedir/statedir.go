// Package statedir finds the directories in which witanctl keeps files for its next run.
package statedir

import (
	"fmt"
	"os"
	"path/filepath"
)

// Places returns the directories, best first.
func Places() (places []string) {
	if state := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(state) {
		places = append(places, filepath.Join(state, "witanctl"))
	} else if home, err := os.UserHomeDir(); err == nil {
		if _, err := os.Stat(home); err == nil { // root could create /nonexistent
			places = append(places, filepath.Join(home, ".local", "state", "witanctl"))
		}
	}
	return append(places, filepath.Join(os.TempDir(), fmt.Sprint("witanctl-", os.Geteuid())))
}

// Check rejects a directory in which another user could plant state, such as the values of a rollback.
func Check(place string) error {
	info, err := os.Lstat(place)
	if err == nil && !isPrivate(info) {
		err = fmt.Errorf("%s is not a private directory of this user", place)
	}
	return err
}

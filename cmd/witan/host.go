package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/witan-kv/witan/cmd/witan/internal/fdlimit"
)

// checkHost returns an error if the limit of open files or the working directory is unsuitable.
func checkHost() error {
	limit, err := fdlimit.Max()
	if err == nil && limit <= fdlimit.Reserved {
		err = fmt.Errorf("only %d files may be open, witan needs more than %d; raise the limit (ulimit -n)", limit, fdlimit.Reserved)
	}
	return errors.Join(err, checkDirectory())
}

// checkDirectory rejects a working directory that has settings files of Dragonboat. Dragonboat
// reads them before main starts, and witan is tested only with the default settings.
func checkDirectory() error {
	var errs []error
	for _, name := range []string{"dragonboat-soft-settings.json", "dragonboat-hard-settings.json"} {
		if _, err := os.Stat(name); err == nil {
			errs = append(errs, fmt.Errorf("the current directory has a file %s, which would change how raft works; "+
				"remove it or start elsewhere", name))
		}
	}
	return errors.Join(errs...)
}

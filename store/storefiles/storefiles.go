// Package storefiles names the files of a store that hold no keys, and resets them for a salvage.
package storefiles

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/witan-kv/witan/internal/util/durable"
)

// Scratch says that a store is filled, read once and removed. Its mapped files are then kept out of the
// resident memory, which would otherwise grow with the data.
type Scratch bool

// Current is in the directory of a store. The other files are in each of its Databases.
const (
	Databases     = "db-*"
	Current       = "CURRENT"     // the name of the valid database
	HighWater     = "WITNESS"     // the newest commit and the highest table
	HighWaterSize = 20            // two numbers and their checksum
	keyRegistry   = "KEYREGISTRY" // Badger's encryption keys; we use none, and Badger creates the file again
)

// Reset makes the closed database in the directory db the valid database of its store, at the last commit that can be
// read. The mark of the tables stays, because nothing else notices a lost table of a bulk load.
func Reset(db string) error {
	file, err := durable.OpenHighWater(filepath.Join(db, HighWater), HighWaterSize)
	if err != nil {
		return err
	}
	mark, err := file.Recorded(0, 2)
	if err == nil {
		err = file.Record(0, 0, mark[1])
	}
	return errors.Join(err, file.Close(), os.RemoveAll(filepath.Join(db, keyRegistry)),
		durable.WriteFile(filepath.Join(filepath.Dir(db), Current), []byte(filepath.Base(db)+"\n")))
}

package recovery

import (
	"fmt"
	"io"

	"github.com/witan-kv/witan/cluster/offline"
)

// salvagedPrefix begins the name of the program in a file of export --salvage, so that its readers can warn. A field
// for that would keep earlier releases from reading the file.
const salvagedPrefix = "salvage by "

const usersLostWarning = "users and roles may be missing or outdated, so check them. With a cluster key, the start enables auth, and you may have to reset root's password. " +
	"Without a key, auth may be DISABLED although it was enabled: listen only on loopback until you have enabled it"

// printDamage says what is wrong with a data directory, if anything.
func printDamage(w io.Writer, indent string, d *offline.Damage) {
	for _, fault := range d.Faults {
		fmt.Fprintf(w, "%sdamaged: %s\n", indent, fault)
	}
	for _, missing := range d.Missing {
		fmt.Fprintf(w, "%smay be missing: %s\n", indent, missing)
	}
	if len(d.Faults) > 0 && len(d.Missing) == 0 {
		fmt.Fprintf(w, "%sthe damage costs no key and no user\n", indent)
	}
}

package timefmt

import (
	"os"
	"regexp"
	"strings"
	"time"
)

var (
	// unreadable stands for a TZ that names no known zone. Times print as UTC in it, and Parse reads none in it.
	unreadable = time.FixedZone("UTC", 0)
	// meansUTC matches the values of TZ for which UTC is right without a zone file.
	meansUTC = regexp.MustCompile(`(?i)^(|/etc/localtime|(UTC|GMT)([-+]?0[0:]*)?)$`)
)

// LoadLocal corrects time.Local where Go has silently put UTC in the place of TZ. A program imports time/tzdata, and
// calls this before it starts goroutines. The import alone is not enough: Go reads TZ only once, and the TOML
// library makes it do so before the embedded zones are registered.
func LoadLocal() {
	name := strings.TrimPrefix(os.Getenv("TZ"), ":")
	if time.Local.String() != "UTC" || meansUTC.MatchString(name) {
		return
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		zone = unreadable
	}
	time.Local = zone
}

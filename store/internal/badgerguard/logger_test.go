package badgerguard

import (
	"bytes"
	"os"
	"testing"
)

// The guards stop working, without any error, if Badger rewords a message or logs it at another
// level. So each message must appear in the source of the version that go.mod selects.
func TestLogFormatsInBadgerSource(t *testing.T) {
	var source []byte
	for _, file := range badgerSourceFiles(t) {
		b, err := os.ReadFile(file)
		must(t, err)
		source = append(source, b...)
	}
	find := func(format string, methods ...string) {
		for _, method := range methods {
			if bytes.Contains(source, []byte("."+method+`("`+format)) {
				return
			}
		}
		t.Errorf("Badger no longer logs %q with %v; update logger.go", format, methods)
	}
	for _, format := range failureFormats {
		find(format, "Errorf", "Warningf")
	}
	for _, format := range []string{logTableBuilt, logCompactionDone, logCompactionFailed} {
		find(format, "Debugf", "Warningf")
	}
}

package procs

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// RunQueueWaits returns for each thread of this program's child processes how long it has waited for a core so
// far. It is empty where the kernel does not tell. It is safe for concurrent use.
func RunQueueWaits() map[string]time.Duration {
	waits := map[string]time.Duration{}
	lists, _ := filepath.Glob("/proc/self/task/*/children") // the patterns are well-formed
	for _, list := range lists {
		children, _ := os.ReadFile(list) // threads and processes may end at any time
		for pid := range strings.FieldsSeq(string(children)) {
			threads, _ := filepath.Glob("/proc/" + pid + "/task/*/schedstat")
			for _, thread := range threads {
				text, _ := os.ReadFile(thread)
				var ran, waited time.Duration
				if _, err := fmt.Sscan(string(text), &ran, &waited); err == nil {
					waits[thread] = waited
				}
			}
		}
	}
	return waits
}

package doctor

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// recentRejection is how long a rejection for lack of memory is reported.
const recentRejection = 10 * time.Minute

// checkClientMemory finds a member or a gateway that turns clients away. Its probes still succeed.
func (f *Findings) checkClientMemory(server, metrics string) {
	_, rest, _ := strings.Cut("\n"+metrics, "\nwitan_memory_last_rejection_age_seconds ")
	value, _, _ := strings.Cut(rest, "\n")
	age, err := strconv.ParseFloat(value, 64)
	if err != nil || age > recentRejection.Seconds() {
		return
	}
	f.add(Warning, fmt.Sprintf("%s has rejected clients for lack of memory, most recently %s ago", server, time.Duration(age)*time.Second),
		"Give it more memory, and raise --memory-limit if you have set it. For the cost of each client, see \"Sizing\" in docs/performance.md."+seeLoad)
}

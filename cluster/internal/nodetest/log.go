package nodetest

import (
	"bytes"
	"strings"
	"sync"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/cluster/clustertest"
)

// Log is a log that a test can search.
type Log struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// With returns the lines that have all the parts.
func (l *Log) With(parts ...string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var found []string
	for line := range strings.Lines(l.text.String()) {
		missing := false
		for _, part := range parts {
			missing = missing || !strings.Contains(line, part)
		}
		if !missing {
			found = append(found, line)
		}
	}
	return found
}

// KeepLog records the log of a member. Call it before the member starts.
func KeepLog(c *clustertest.Cluster, i int) *Log {
	l := new(Log)
	c.Config(i).Logger = zerolog.New(l)
	return l
}

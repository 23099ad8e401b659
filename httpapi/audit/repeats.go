package audit

import (
	"crypto/sha256"
	"encoding/json"
	"net"
	"time"
)

const (
	repeatWindow = 10 * time.Minute // how long repeats are counted before they get a line
	maxPolls     = 1024             // different reads that are remembered; others get a line each time
)

// pollID stands for all fields of an Entry that say who has read what.
type pollID [sha256.Size]byte

// RecordPoll is Record for a successful read that its client repeats on a timer. The first such read gets a line at
// once. Its repeats are counted, and get one line in ten minutes, which is the last of them with Repeats set.
// So a poll hides neither who has read what, nor how often.
func (l *Log) RecordPoll(e *Entry) {
	id := e.pollID()
	l.mu.Lock()
	last, known := l.polls[id]
	if known {
		repeats := last.Repeats + 1
		*last = *e
		last.Repeats = repeats
	} else if len(l.polls) < maxPolls {
		l.polls[id] = new(Entry)
	}
	l.mu.Unlock()
	if !known {
		l.Record(e)
	}
}

func (e *Entry) pollID() pollID {
	same := *e
	same.Time, same.RequestID, same.Status, same.Index, same.Revision = time.Time{}, "", 0, 0, 0
	if host, _, err := net.SplitHostPort(e.Address); err == nil { // a browser has several connections
		same.Address = host
	}
	text, _ := json.Marshal(same) // only a time can fail
	return sha256.Sum256(text)
}

// recordRepeats adds the lines of the repeats that were counted, and forgets the reads that had none.
func (l *Log) recordRepeats() {
	var repeated []Entry
	l.mu.Lock()
	for id, last := range l.polls {
		if last.Repeats == 0 {
			delete(l.polls, id)
			continue
		}
		repeated = append(repeated, *last)
		*last = Entry{}
	}
	l.mu.Unlock()
	for i := range repeated {
		l.Record(&repeated[i])
	}
}

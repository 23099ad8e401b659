package admission

import (
	"errors"
	"sync"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/apierror"
)

// This file decides how long the reader of a backup or snapshot may pause.
//
// An upload reads nothing while it sends or retries a part, so a backup waits far longer than other responses.
// But a member serves few backups at once. So a reader that has paused for the ordinary write timeout loses its
// slot as soon as another backup needs it.

// ErrSlotTaken means that a backup has lost its slot.
var ErrSlotTaken = errors.New("the client has stopped reading, and another backup has taken its place")

// BackupSlots are the backups that a member serves. They are safe for concurrent use.
type BackupSlots struct {
	limiter      *Limiter
	writeTimeout time.Duration

	mu      sync.Mutex                // held while a deadline is set
	sending map[*BackupSlot]time.Time // since when
}

// NewBackupSlots returns the slots that limiter allows.
func NewBackupSlots(limiter *Limiter, writeTimeout time.Duration) *BackupSlots {
	return &BackupSlots{limiter: limiter, writeTimeout: writeTimeout, sending: map[*BackupSlot]time.Time{}}
}

// BackupSlot is the right to serve one backup.
type BackupSlot struct {
	slots       *BackupSlots
	setDeadline func(time.Time)
	taken       bool // by another backup; guarded by slots.mu
}

// Open returns a slot, which the caller must close. setDeadline says when a send must fail, even one that has begun.
// It must not block.
func (s *BackupSlots) Open(setDeadline func(time.Time)) (*BackupSlot, *apierror.Error) {
	if rejected := s.limiter.openBackup(); rejected != nil && !s.takePaused() {
		return nil, rejected
	}
	return &BackupSlot{slots: s, setDeadline: setDeadline}, nil
}

// takePaused ends the backup that has paused longest, if any. Its count in the limiter passes to the caller.
func (s *BackupSlots) takePaused() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	var paused *BackupSlot
	earliest := time.Now().Add(-s.writeTimeout)
	for slot, since := range s.sending {
		if since.Before(earliest) {
			paused, earliest = slot, since
		}
	}
	if paused == nil {
		return false
	}
	delete(s.sending, paused)
	paused.taken = true
	paused.setDeadline(earliest)
	return true
}

// Send calls send, which writes one piece of the backup to the client.
func (slot *BackupSlot) Send(send func() error) error {
	s, now := slot.slots, time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if slot.taken {
		return ErrSlotTaken
	}
	s.sending[slot] = now
	slot.setDeadline(now.Add(route.BackupTimeouts * s.writeTimeout))
	defer delete(s.sending, slot)
	err := func() error {
		s.mu.Unlock()
		defer s.mu.Lock()
		return send()
	}()
	if slot.taken {
		return ErrSlotTaken
	}
	return err
}

// Close frees the slot.
func (slot *BackupSlot) Close() {
	slot.slots.mu.Lock()
	defer slot.slots.mu.Unlock()
	if !slot.taken {
		slot.slots.limiter.closeBackup()
	}
}

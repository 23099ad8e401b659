package replicated

import "fmt"

// BeginEntry takes WriteLock for the commands of the log entry at raftIndex, which then become
// durable together. It blocks while too much is waiting to be flushed. Unless it returns an error,
// the caller must call EndEntry.
func (s *Store[H]) BeginEntry(raftIndex uint64) error {
	if err := s.Engine.WaitForRoom(); err != nil {
		return err
	}
	s.WriteLock.Lock()
	if last := s.Engine.Head().base().RaftIndex; raftIndex <= last {
		s.WriteLock.Unlock()
		return s.Fail(fmt.Errorf("store: log entry %d comes after %d", raftIndex, last))
	}
	return nil
}

// EndEntry releases WriteLock.
func (s *Store[H]) EndEntry() { s.WriteLock.Unlock() }

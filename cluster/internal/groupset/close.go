package groupset

import "errors"

// EndWatches ends the watches of both APIs. It does not wait for them.
func (s *Set) EndWatches() {
	for _, hub := range s.Keys.Hubs() {
		hub.Close()
	}
	if g := s.V3(); g != nil {
		g.Hub.Close()
	}
}

// CloseLog stops the replicas and closes the raft log.
func (s *Set) CloseLog() error {
	if s.Host == nil {
		return nil
	}
	return s.Host.Close()
}

// Wait waits for the background work, whose context must have ended.
func (s *Set) Wait() { s.wg.Wait() }

// CloseStores is needed because Dragonboat does not always close its state machines (docs/internals/libraries.md §6.3).
func (s *Set) CloseStores() error {
	var errs []error
	for _, g := range s.All() {
		errs = append(errs, g.store.Close())
	}
	return errors.Join(errs...)
}

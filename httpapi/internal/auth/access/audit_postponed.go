package access

import "net/http"

// Postponed is the audit entry of a request that gets its response after its handler has returned. It is nil for a
// request that is not audited.
type Postponed struct{ record Record }

// Postpone takes the entry away from the handler. The caller must call Finish, from any goroutine.
func (a *Record) Postpone() *Postponed {
	if a == nil {
		return nil
	}
	p := &Postponed{record: *a}
	p.record.ResponseWriter = nil // it would keep the buffers of net/http in memory
	a.moved = true
	return p
}

// Respond records the response that write sends to w.
func (p *Postponed) Respond(w http.ResponseWriter, write func(http.ResponseWriter)) {
	if p == nil {
		write(w)
		return
	}
	p.record.ResponseWriter = w
	write(&p.record)
	p.record.noteResponse()
}

// Finish writes the entry. Without a call of Respond, its outcome is "aborted".
func (p *Postponed) Finish() {
	if p != nil {
		p.record.finish()
	}
}

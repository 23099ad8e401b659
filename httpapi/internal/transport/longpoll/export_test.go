package longpoll

import "time"

// Connections returns the number of connections in the pool.
func (p *Pool) Connections() int { return len(p.all()) }

const PassTime = passTime

// TakePass takes a pass of the gate, as a request does.
func (p *Pool) TakePass() (leave func()) { return p.gate.enter() }

// KeepPasses turns the expiry of passes off. Call it before the first request.
func (p *Pool) KeepPasses() { p.gate.lifetime = time.Hour }

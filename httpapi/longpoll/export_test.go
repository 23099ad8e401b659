package longpoll

// Connections returns how many connections are in the lot.
func (p *Pool) Connections() int { return len(p.all()) }

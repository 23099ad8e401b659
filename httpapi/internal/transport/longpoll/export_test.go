package longpoll

// Connections returns the number of connections in the pool.
func (p *Pool) Connections() int { return len(p.all()) }

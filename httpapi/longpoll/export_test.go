package longpoll

// Connections returns how many connections are in the lot.
func (l *Lot) Connections() int { return len(l.all()) }

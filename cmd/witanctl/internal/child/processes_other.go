//go:build unix && !linux && !darwin

package child

func processes() []process { return nil }

func maxArgBytes() int { return 0 }

//go:build !linux && !darwin

package child

func processes() []process { return nil }

package sandbox

import (
	"fmt"
	"net"
)

// CheckOnlyLoopback returns an error if this process could reach another machine. Tests call it before they start
// an outside program, and get such a network from WITHOUT_NETWORK in scripts/outside.mk.
func CheckOnlyLoopback() error {
	interfaces, err := net.Interfaces()
	if err != nil {
		return err
	}
	for _, i := range interfaces {
		// Some kernels put tunnel devices, which are down, into every new namespace.
		if i.Flags&net.FlagUp != 0 && i.Flags&net.FlagLoopback == 0 {
			return fmt.Errorf("this network namespace has the interface %s; use the test's make target, which creates one with only loopback", i.Name)
		}
	}
	return nil
}

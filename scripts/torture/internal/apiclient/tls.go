package apiclient

import (
	"crypto/tls"
	"sync"

	"github.com/witan-kv/witan/scripts/internal/secure"
)

// workloadTLS returns the settings of the workload's connections, which no caller may change.
//
// While members are down or starting, the clients reconnect hundreds of times a second. Their process also serves the
// members' disks and links, so costly handshakes would delay the recovery that the run measures. The settings are
// therefore built once, and offer only the cheapest key exchange. The harness's other clients use Go's defaults.
var workloadTLS = sync.OnceValue(func() *tls.Config {
	config := secure.ClientTLS()
	config.CurvePreferences = []tls.CurveID{tls.X25519}
	return config
})

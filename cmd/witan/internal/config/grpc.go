package config

import (
	"fmt"
	"math"
	"time"

	"github.com/witan-kv/witan/cluster"
)

// maxRequestBytes is the most that --max-request-bytes can raise the limit to. etcd only warns above it, so
// a higher value is lowered and not rejected.
const maxRequestBytes = cluster.MaxRequestBytes

// GRPC holds the flags for the connections of the v3 API.
type GRPC struct {
	_ section `title:"Requests of the v3 API" env:"WITAN ETCD"`

	RequestBytes uint          `flag:"max-request-bytes" default:"1572864" help:"maximum size of a request in bytes, up to 33554432"`
	Streams      uint          `flag:"max-concurrent-streams" default:"4294967295" help:"maximum number of concurrent calls on one gRPC connection"`
	PingMinTime  time.Duration `flag:"grpc-keepalive-min-time" default:"5s" help:"minimum time that a client must wait between pings; 0 means no limit"`
	PingInterval time.Duration `flag:"grpc-keepalive-interval" default:"2h" help:"ping a client that has been idle for this long; 0 disables pings"`
	PingTimeout  time.Duration `flag:"grpc-keepalive-timeout" default:"20s" help:"how long to wait for a client to answer a ping; 0 disables pings"`
	SlowCall     time.Duration `flag:"warning-unary-request-duration" alias:"experimental-warning-unary-request-duration" default:"300ms" help:"log requests that take longer than this; 0 disables the warning"`
	JSON         bool          `flag:"enable-grpc-gateway" default:"true" help:"serve the v3 API as JSON too"`
}

// RequestLimit returns the longest request in bytes, or 0 for the default.
func (g *GRPC) RequestLimit() int { return int(min(g.RequestBytes, maxRequestBytes)) }

// Pings returns the three times of pings, with those that are turned off as their extremes.
func (g *GRPC) Pings() (minTime, interval, timeout time.Duration) {
	if g.PingInterval <= 0 || g.PingTimeout <= 0 {
		return max(g.PingMinTime, 1), math.MaxInt64, 0
	}
	return max(g.PingMinTime, 1), g.PingInterval, g.PingTimeout
}

func (g *GRPC) warnings() []string {
	if g.RequestBytes > maxRequestBytes {
		return []string{fmt.Sprintf("flag --max-request-bytes has no effect above %d, which is the limit now", maxRequestBytes)}
	}
	return nil
}

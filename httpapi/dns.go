package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/witan-kv/witan/httpapi/internal/api/nameserver"
	"github.com/witan-kv/witan/httpapi/observe"
)

// DNSConfig configures a DNS.
type DNSConfig struct {
	// Address is HOST:PORT, for UDP and TCP.
	Address string

	// Domain is the end of all names, as in NAME.service.DOMAIN.
	Domain string

	// User is the user whose permissions decide which services are shown. Empty means guests.
	User string

	// MaxStale is how long after the last read with a quorum the services are served. Then the response
	// is SERVFAIL. 0 means for ever, and that no read needs a quorum.
	MaxStale time.Duration

	// MaxRecords limits the records of an answer, and MaxAddresses those of the types A and AAAA.
	// Under a limit they are drawn by weight. 0 means no limit.
	MaxRecords, MaxAddresses int

	// Observer has the log, and counts the queries. It must not be nil.
	Observer *observe.Observer
}

// DNS responds to DNS queries for the services of a cluster (docs/dns.md). Its response is SERVFAIL until
// it follows either a member or a gateway.
type DNS struct {
	server *nameserver.Server
	config DNSConfig
}

// ListenDNS returns a DNS that is serving, and which the caller must close.
func ListenDNS(ctx context.Context, c DNSConfig) (*DNS, error) {
	log := c.Observer.Logger().With().Str("component", "dns").Logger()
	server, err := nameserver.Listen(ctx, c.Address, nameserver.Config{
		Domain: c.Domain, MaxStale: c.MaxStale, MaxRecords: max(c.MaxRecords, 0), MaxAddresses: max(c.MaxAddresses, 0),
	}, log)
	if err != nil {
		return nil, err
	}
	log.Info().Str("domain", c.Domain).Msgf("listening for DNS queries on %s", server.Addr())
	return &DNS{server: server, config: c}, nil
}

// FollowMember responds from the member's own copy of the keys and users. s must have been started.
func (d *DNS) FollowMember(s *Server) {
	d.follow(nameserver.NewMemberSource(s.services, s.guard, d.config.User))
}

// FollowGateway responds from long polls that it sends through a gateway's Transport, with the user's password.
func (d *DNS) FollowGateway(transport http.RoundTripper, password string) {
	d.follow(nameserver.NewPollSource(transport, d.config.User, password))
}

// follow also registers the metrics. ListenDNS cannot: a member that finds its cluster full becomes a
// gateway, and listens again with the same Observer.
func (d *DNS) follow(source nameserver.Source) {
	d.config.Observer.Register(d.server.Metrics())
	d.server.Follow(source)
}

// Close closes the port and stops following. It may be called more than once.
func (d *DNS) Close() { d.server.Close() }

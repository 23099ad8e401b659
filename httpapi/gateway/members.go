package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/witan-kv/witan/httpapi/internal/route"
	"github.com/witan-kv/witan/internal/util/unixsocket"
)

const (
	// minInterval is the shortest time between two polls or health checks that failures trigger. It
	// is also the poll interval while a member has no client URLs yet.
	minInterval = time.Second

	fetchTimeout     = 5 * time.Second
	maxResponseBytes = 1 << 20
)

// memberPoller keeps the endpoints up to date. It fetches the member list from the peer
// port of any current member, or from the client ports if it was given one: a gateway then needs no
// certificate that opens the peer port.
type memberPoller struct {
	log        zerolog.Logger
	client     *http.Client
	endpoints  *endpointList
	refresh    time.Duration
	file       string        // "" = none
	origin     string        // see Config.Origin
	pollWanted chan struct{} // triggers an early poll
	ready      func()        // called when members are known

	// Owned by run.
	peers   []string
	saved   []string // the peer URLs last written to file
	partial bool     // some member has no client URLs yet
	failing bool     // the last poll failed, and that was logged
	found   bool     // a poll has succeeded before
}

func newMemberPoller(g *Gateway) *memberPoller {
	return &memberPoller{
		log:        g.log,
		client:     &http.Client{Transport: newTransport(g.config, g.config.PeerTLS)},
		endpoints:  g.endpoints,
		refresh:    g.config.Refresh,
		file:       g.config.File,
		origin:     g.config.Origin,
		pollWanted: make(chan struct{}, 1),
		ready:      g.grpc.Ready,
		partial:    true,
	}
}

// run polls until ctx ends.
func (p *memberPoller) run(ctx context.Context) {
	for ctx.Err() == nil {
		p.poll(ctx)
		pause := p.refresh
		if p.partial {
			pause = min(pause, minInterval)
		}
		awaitNextRound(ctx, p.pollWanted, pause)
	}
}

// awaitNextRound returns after pause, or when ctx ends. A signal on wanted shortens the pause, but
// not below minInterval.
func awaitNextRound(ctx context.Context, wanted <-chan struct{}, pause time.Duration) {
	earliest := time.NewTimer(min(pause, minInterval))
	defer earliest.Stop()
	select {
	case <-ctx.Done():
		return
	case <-earliest.C:
	}
	latest := time.NewTimer(max(0, pause-minInterval))
	defer latest.Stop()
	select {
	case <-ctx.Done():
	case <-wanted:
	case <-latest.C:
	}
}

// poll asks the peers in turn for the member list and uses the first valid response.
func (p *memberPoller) poll(ctx context.Context) {
	var errs []error
	for _, peer := range p.peers {
		members, err := p.fetch(ctx, peer)
		if err == nil {
			p.update(members)
			return
		}
		errs = append(errs, err)
	}
	if ctx.Err() == nil && !p.failing {
		p.failing = true // log once, not every second
		p.log.Warn().Err(errors.Join(errs...)).Strs("peer-urls", p.peers).Msg("proxy: cannot fetch the member list; trying again")
	}
}

// member is an entry of /members on the peer port (docs/internals/v2-contract.md §4.1).
type member struct {
	PeerURLs   []string `json:"peerURLs"`
	ClientURLs []string `json:"clientURLs"`
}

// memberURLs are the URLs of all members.
type memberURLs struct {
	peers   []string // sorted
	clients []url.URL
	partial bool // some member has not started
}

// fetch reads the member list from one peer port or client port.
func (p *memberPoller) fetch(ctx context.Context, peer string) (memberURLs, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	var list struct{ Members []member }
	status, err := p.get(ctx, peer, "/members", &list.Members)
	if status == http.StatusNotFound { // a client port
		_, err = p.get(ctx, peer, route.Members, &list)
		for i, m := range list.Members { // the next polls go to client ports too, but not to sockets or from TLS to plain text
			list.Members[i].PeerURLs = slices.DeleteFunc(slices.Clone(m.ClientURLs), func(u string) bool { return scheme(u) != scheme(peer) })
			list.Members[i].ClientURLs = list.Members[i].PeerURLs
		}
	}
	if err != nil {
		return memberURLs{}, err
	}
	return collectURLs(peer, list.Members)
}

func scheme(rawURL string) string {
	name, _, _ := strings.Cut(rawURL, ":")
	return name
}

// get decodes the JSON at a path of peer into v. The status is 0 if there is no response.
func (p *memberPoller) get(ctx context.Context, peer, path string, v any) (status int, err error) {
	u, err := url.Parse(peer)
	if err != nil {
		return 0, err
	}
	req, err := unixsocket.NewGet(ctx, u, path)
	if err != nil {
		return 0, err
	}
	// A gateway without a certificate takes a new CA only after a handshake has shown that members have it.
	req.Close = path == route.Members
	resp, err := p.client.Do(req)
	if err != nil {
		return 0, err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		return resp.StatusCode, fmt.Errorf("%s%s: %s", peer, path, resp.Status)
	}
	if err := json.NewDecoder(http.MaxBytesReader(nil, resp.Body, maxResponseBytes)).Decode(v); err != nil {
		return resp.StatusCode, fmt.Errorf("%s%s: %w", peer, path, err)
	}
	return resp.StatusCode, nil
}

// collectURLs extracts the usable URLs from a member list. A member without client URLs
// has not started. Sockets are used only if there is nothing else: a member on another machine means its
// own socket, and a socket of that name here may belong to anybody.
func collectURLs(peer string, members []member) (memberURLs, error) {
	var l memberURLs
	var sockets []url.URL
	for _, m := range members {
		l.peers = append(l.peers, m.PeerURLs...)
		l.partial = l.partial || len(m.ClientURLs) == 0
		for _, raw := range m.ClientURLs {
			u, err := url.Parse(raw)
			if err == nil && unixsocket.Is(u) && unixsocket.Check(u) == nil && !slices.Contains(sockets, *u) {
				sockets = append(sockets, *u)
			}
			if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
				continue
			}
			if c := (url.URL{Scheme: u.Scheme, Host: u.Host}); !slices.Contains(l.clients, c) {
				l.clients = append(l.clients, c)
			}
		}
	}
	if len(l.clients) == 0 {
		l.clients = sockets
	}
	if len(l.clients) == 0 || len(l.peers) == 0 {
		return l, fmt.Errorf("%s/members: no member has told its client URLs yet", peer)
	}
	slices.Sort(l.peers)
	return l, nil
}

// update makes the client URLs the endpoints, and saves the peer URLs.
func (p *memberPoller) update(l memberURLs) {
	changed := p.endpoints.update(l.clients)
	if !p.endpoints.empty() {
		p.ready()
	}
	endpoints := urlStrings(p.endpoints.candidates())
	switch {
	case !p.found: // other projects' test suites wait for this message (docs/internals/v2-contract.md §5.9)
		p.log.Info().Msgf("proxy: endpoints found %q", endpoints)
	case changed:
		p.log.Info().Msgf("proxy: endpoints changed %q", endpoints)
	case p.failing:
		p.log.Info().Msgf("proxy: endpoints found again %q", endpoints)
	}
	p.found, p.failing = true, false
	p.peers, p.partial = l.peers, l.partial
	if p.file == "" || slices.Equal(p.saved, l.peers) {
		return
	}
	if err := savePeers(p.file, peersFile{PeerURLs: l.peers, Origin: p.origin}); err != nil {
		p.log.Warn().Err(err).Msg("cannot save the member list for the next start")
		return
	}
	p.saved = l.peers
}

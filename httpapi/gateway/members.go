package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/rs/zerolog"
)

const (
	// minInterval is the pause between two looks while a member has yet to say where
	// its clients go, and the least one after a member has failed.
	minInterval = time.Second

	fetchTimeout   = 5 * time.Second
	maxAnswerBytes = 1 << 20
)

// memberPoller knows who the members are. Whoever is one now can tell.
type memberPoller struct {
	log        zerolog.Logger
	client     *http.Client
	endpoints  *endpointList
	refresh    time.Duration
	file       string        // "" = none
	pollWanted chan struct{} // asks for a look before it is time

	// Of follow's goroutine alone.
	peers   []string
	saved   []string // what file holds, as far as we know
	partial bool     // there is a member that cannot be in the line yet
	failing bool     // no member has answered, and that was said
	found   bool     // a member has answered before
}

func newMemberPoller(g *Gateway) *memberPoller {
	return &memberPoller{
		log:        g.log,
		client:     &http.Client{Transport: newTransport(g.config, g.config.PeerTLS)},
		endpoints:  g.endpoints,
		refresh:    g.config.Refresh,
		file:       g.config.File,
		pollWanted: make(chan struct{}, 1),
		partial:    true,
	}
}

// run keeps the line up to date until ctx ends.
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

// awaitNextRound returns after the pause, or when somebody asked for a look and the last
// one is long enough ago.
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

// poll asks one member after the other for the list, and takes the first.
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
		p.failing = true // once; it would be a line a second
		p.log.Warn().Err(errors.Join(errs...)).Strs("peer-urls", p.peers).Msg("proxy: no member tells who the members are; trying again")
	}
}

// member is one as the peer port shows it (contract §4.1).
type member struct {
	PeerURLs   []string `json:"peerURLs"`
	ClientURLs []string `json:"clientURLs"`
}

// memberURLs is what a member says of all of them.
type memberURLs struct {
	peers   []string // sorted
	clients []url.URL
	partial bool // one has not started
}

// fetch reads the list of members from one of them.
func (p *memberPoller) fetch(ctx context.Context, peer string) (memberURLs, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, peer+"/members", nil)
	if err != nil {
		return memberURLs{}, err
	}
	resp, err := p.client.Do(req)
	if err != nil {
		return memberURLs{}, err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		return memberURLs{}, fmt.Errorf("%s/members: %s", peer, resp.Status)
	}
	var members []member
	if err := json.NewDecoder(http.MaxBytesReader(nil, resp.Body, maxAnswerBytes)).Decode(&members); err != nil {
		return memberURLs{}, fmt.Errorf("%s/members: %w", peer, err)
	}
	return collectURLs(peer, members)
}

// collectURLs takes what is of use from a list of members. One without client URLs
// has not started.
func collectURLs(peer string, members []member) (memberURLs, error) {
	var l memberURLs
	for _, m := range members {
		l.peers = append(l.peers, m.PeerURLs...)
		l.partial = l.partial || len(m.ClientURLs) == 0
		for _, raw := range m.ClientURLs {
			u, err := url.Parse(raw)
			if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
				continue // a socket of that machine, perhaps
			}
			if c := (url.URL{Scheme: u.Scheme, Host: u.Host}); !slices.Contains(l.clients, c) {
				l.clients = append(l.clients, c)
			}
		}
	}
	if len(l.clients) == 0 || len(l.peers) == 0 {
		return l, fmt.Errorf("%s/members: no member has told its client URLs yet", peer)
	}
	slices.Sort(l.peers)
	return l, nil
}

// update puts the members into the line and their peer URLs into the file.
func (p *memberPoller) update(l memberURLs) {
	changed := p.endpoints.update(l.clients)
	endpoints := urlStrings(p.endpoints.candidates())
	switch {
	case !p.found: // the words other projects' suites wait for (contract §5.9)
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
	if err := savePeers(p.file, l.peers); err != nil {
		p.log.Warn().Err(err).Msg("the members are not remembered for the next start")
		return
	}
	p.saved = l.peers
}

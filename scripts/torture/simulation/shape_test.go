package simulation

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/archive"
	"github.com/witan-kv/witan/cluster/archive/archivetest"
	"github.com/witan-kv/witan/cluster/leadrank"
	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/internal/testutil/poll"
	"github.com/witan-kv/witan/internal/testutil/simtest"
	"github.com/witan-kv/witan/scripts/internal/secure"
)

// found starts the members of the shape. The voters bootstrap the cluster, or with a key the first alone, as after
// witan init. The others join.
func (s *servers) found() {
	founders := s.seats[:s.shape.Voters]
	if s.shape.Keyed {
		founders = founders[:1]
	}
	for _, m := range s.seats {
		s.equip(m)
	}
	for _, m := range founders {
		s.config(m).InitialCluster = s.peers(founders...)
	}
	if s.shape.Keyed {
		hash, err := bcrypt.GenerateFromPassword([]byte(secure.RootPassword()), bcrypt.MinCost)
		must(s.t, err)
		must(s.t, offline.Found(s.config(founders[0]).Offline(), string(hash)))
	}
	s.start(founders...)
	for _, m := range s.seats[len(founders):] {
		s.join(m, s.seats[:m.ID])
		s.serve(m)
	}
}

// equip gives a seat a new machine, and the settings that the shape has for it.
func (s *servers) equip(m *seat) {
	c, host := s.config(m), s.world.NewHost()
	c.Name, c.Logger, c.Join = fmt.Sprint("m", s.machines), s.logger(m.Name), cluster.JoinNew
	s.machines++
	c.DataDir, c.PeerNetwork, c.SyncDelay, c.WallClock = filepath.Join(s.dir, c.Name), host, host.Sync, nil
	c.LeaderPriority = leadrank.Priority(m.Priority)
	c.CorruptCheckInterval = 2 * time.Second // so that it meets every fault
	m.disk = simtest.NewDisk(s.t, c.DataDir, m.DiskBytes)
	if s.shape.Keyed { // all that a key implies but TLS, which needs sockets
		c.Join, c.RequireAuth = cluster.JoinOnly, true
	}
	c.ListenPeerURLs = []string{"http://" + host.FreeAddress()}
	c.AdvertisePeerURLs, c.AdvertiseClientURLs = c.ListenPeerURLs, []string{"http://" + host.FreeAddress()}
}

// join adds the machine of m to the cluster of members, and starts it.
func (s *servers) join(m *seat, members []*seat) {
	c, add := s.config(m), s.node(members[0]).AddMember
	if !s.shape.Votes(m.ID) {
		add = s.node(members[0]).AddLearner
	}
	poll.UntilNil(s.t, func() error {
		if _, err := add(s.t.Context(), c.AdvertisePeerURLs); !errors.Is(err, cluster.ErrPeerURLExists) {
			return err
		}
		return nil
	})
	if c.InitialCluster = append(s.peers(members...), s.peers(m)...); !s.shape.Keyed {
		c.Join = cluster.JoinExisting
	}
	s.nodes.Restart(m.node)
}

func (s *servers) peers(seats ...*seat) (all []cluster.Peer) {
	for _, m := range seats {
		all = append(all, cluster.Peer{Name: s.config(m).Name, URLs: s.config(m).AdvertisePeerURLs})
	}
	return all
}

// mend ends the faults of disks and links, and gives the links the delays of the shape.
func (s *servers) mend() {
	s.world.Heal()
	for _, m := range s.seats {
		m.disk.Leave(m.DiskBytes)
		for _, other := range s.seats {
			s.host(m).SetLink(s.host(other), simtest.Link{Delay: s.shape.Delay(m.ID, other.ID)})
		}
	}
}

// archive is the default of servers.beside. Only TestArchive reads archives.
func (s *servers) archive(m *seat) (stop func()) {
	if !m.Archives {
		return func() {}
	}
	writer := archive.NewWriter(archive.WriterConfig{
		Member: s.node(m).ArchiveMember(), Target: new(archivetest.Target), Interval: time.Minute, Keep: 1, Log: s.config(m).Logger,
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { writer.Run(ctx) })
	return func() { cancel(); running.Wait() }
}

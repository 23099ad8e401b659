package livedin

import (
	"cmp"
	"context"
	"crypto/tls"
	"os"
	"slices"
	"time"

	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/scripts/internal/links"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/torture/internal/powerfs"
)

// equipment is how the cluster of a row differs from that of Serve.
type equipment int

const (
	dataDisk   equipment = iota + 1 // the data of m2 is on site.disk
	backupDisk                      // the backups are on site.disk
	proxies                         // between the members
	gateway
	image // a copy of the data of m0, as witan init has left it
	noKey // and so neither TLS nor auth
)

const gatewayName = "gateway"

// equip starts the members, the application and Prometheus.
func (s *site) equip(ctx context.Context, with equipment, flags []string) error {
	s.config.Extra = slices.Concat(flags, s.config.Extra)
	steps := all(initialize, moveIn)
	switch with {
	case dataDisk:
		s.config.DataDirs = []string{s.file("m0.data"), s.file("m1.data"), s.file("disk/m2.data")}
		steps = all(mount("disk"), steps)
	case backupDisk:
		steps = all(mount("backups"), steps)
	case proxies:
		s.config.Links = links.New()
		s.config.Links.TLS = &tls.Config{InsecureSkipVerify: true}
		s.Defer(s.config.Links.Close)
		steps = all(initialize, certifyProxies, moveIn, nameLinks)
	case image:
		steps = all(initialize, sh("cp -a m0.data image"), moveIn)
	case noKey:
		s.config.HTTPS, s.config.Args = false, nil
	case gateway:
		steps = all(steps, sh("witan cert gateway --cluster-key cluster.key --tls-san 127.0.0.1"), startGateway)
	}
	if err := steps(ctx, s); err != nil {
		return err
	}
	return s.startPrometheus()
}

func mount(dir string) step {
	return func(_ context.Context, s *site) error {
		if err := cmp.Or(powerfs.Possible(), os.Mkdir(s.file(dir), 0o700)); err != nil {
			return err
		}
		s.disk = powerfs.New(powerfs.Options{Entries: powerfs.Kept})
		s.Defer(func() { _ = s.disk.Unmount() })
		return s.disk.Mount(s.file(dir))
	}
}

// certifyProxies lets the proxies pass for members.
func certifyProxies(_ context.Context, s *site) error {
	key, err := clusterkey.Read(s.file("cluster.key"))
	if err != nil {
		return err
	}
	cert, err := key.Peers.Issue(clusterkey.Peer([]string{"127.0.0.1"}), time.Now(), clusterkey.Skew)
	if err == nil {
		s.config.Links.TLS.Certificates = []tls.Certificate{*cert}
	}
	return err
}

// nameLinks tells the proxies the ids of the members.
func nameLinks(ctx context.Context, s *site) error {
	var list struct{ Members []struct{ ID, Name string } }
	err := s.get(ctx, s.clientURLs()[0]+"/v2/members", &list)
	for _, m := range list.Members {
		s.config.Links.AddNames(map[string]string{m.ID: m.Name})
	}
	return err
}

func startGateway(ctx context.Context, s *site) error {
	g, err := s.cluster.Add()
	if err != nil {
		return err
	}
	g.Name, g.Log = gatewayName, s.file("gateway.log")
	s.cluster.Drop(g)
	return s.start(ctx, g)
}

func (s *site) gatewayArgs(g *procs.Member) []string {
	return []string{
		"--proxy", "on", "--data-dir", g.DataDir, "--listen-client-urls", g.Client, "--join", s.clientURLs()[0],
		"--peer-trusted-ca-file", s.file("ca.crt"), "--cert-file", s.file("gateway.crt"), "--key-file", s.file("gateway.key"),
	}
}

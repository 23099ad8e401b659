package changetest

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/cluster/peer"
)

// process is one run of a member. Like the real program, it ends when the member fails or is removed.
type process struct {
	node   atomic.Pointer[cluster.Node] // nil unless it serves
	stop   context.CancelFunc           // like SIGTERM
	unplug context.CancelFunc           // closes all its sockets, as its death would
	ended  chan struct{}
	err    error // why it has ended by itself; valid when ended is closed
}

func startProcess(cfg cluster.Config) *process {
	running, stop := context.WithCancel(context.Background())
	plugged, unplug := context.WithCancel(context.Background())
	p := &process{stop: stop, unplug: unplug, ended: make(chan struct{})}
	cfg.PeerNetwork = sockets{cfg.PeerNetwork, plugged}
	go func() {
		defer close(p.ended)
		defer unplug()
		if err := p.run(running, cfg); running.Err() == nil {
			p.err = err
		}
	}()
	return p
}

func (p *process) run(ctx context.Context, cfg cluster.Config) error {
	n, err := cluster.Open(ctx, cfg)
	if err != nil {
		return err
	}
	p.node.Store(n)
	select {
	case <-ctx.Done():
	case <-n.Removed():
		err = cluster.ErrExpelled
	case err = <-n.Failed():
	}
	p.node.Store(nil)
	return errors.Join(err, n.Close())
}

// exit returns why the process has ended by itself, or nil.
func (p *process) exit() error {
	select {
	case <-p.ended:
		return p.err
	default:
		return nil
	}
}

// sockets is the network of a process. Its connections last only until plugged ends.
type sockets struct {
	peer.Network
	plugged context.Context
}

func (s sockets) Dial(ctx context.Context, address string) (net.Conn, error) {
	return s.own(s.Network.Dial(ctx, address))
}

func (s sockets) Listen(ctx context.Context, address string) (net.Listener, error) {
	l, err := s.Network.Listen(ctx, address)
	return listener{l, s}, err
}

func (s sockets) own(c net.Conn, err error) (net.Conn, error) {
	switch {
	case err != nil:
	case s.plugged.Err() != nil:
		_ = c.Close()
	default:
		context.AfterFunc(s.plugged, func() { _ = c.Close() })
	}
	return c, err
}

type listener struct {
	net.Listener
	of sockets
}

func (l listener) Accept() (net.Conn, error) { return l.of.own(l.Listener.Accept()) }

// copyDir is os.CopyFS that does not fill in the empty ends of the stores' files.
func copyDir(to, from string) error {
	empty := make([]byte, 4096)
	return fs.WalkDir(os.DirFS(from), ".", func(name string, e fs.DirEntry, err error) error {
		target := filepath.Join(to, name)
		if err != nil || e.IsDir() {
			return errors.Join(err, os.Mkdir(target, 0o700))
		}
		data, err := os.ReadFile(filepath.Join(from, name))
		size := int64(len(data))
		for len(data) > len(empty) && bytes.HasSuffix(data, empty) {
			data = data[:len(data)-len(empty)]
		}
		return errors.Join(err, os.WriteFile(target, data, 0o600), os.Truncate(target, size))
	})
}

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"path/filepath"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/witan-kv/witan/internal/clusterkey"
	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/secure"
)

const rootUser = "root"

// credentials is what a client needs for a secure cluster. The zero value is for a cluster without security.
type credentials struct {
	tls      *tls.Config // it has no client certificate, which would replace the password
	password string      // of root
}

// configureSecurity gives etcd certificates for clients and peers. For witan, it sets up the members as
// docs/operations.md does: they have a cluster key, and join the member on which witan init has run.
func (c *cluster) configureSecurity(config *procs.Config) error {
	if config.Kind != procs.Witan {
		flags, err := secure.TLSFlags(config.Dir)
		config.Extra = slices.Concat(flags, []string{"--client-cert-auth=false", "--trusted-ca-file="}, config.Extra)
		return err
	}
	keyFile := filepath.Join(config.Dir, "cluster.key")
	config.Args = func(m *procs.Member) []string {
		var peers []string
		for _, peer := range c.Members {
			peers = append(peers, procs.Address(peer.Peer))
		}
		return append([]string{
			"--name", m.Name, "--data-dir", m.DataDir, "--cluster-key", keyFile, "--join", strings.Join(peers, ","),
			"--listen-client-urls", m.Client, "--advertise-client-urls", m.Client,
			"--listen-peer-urls", m.Peer, "--initial-advertise-peer-urls", m.Peer,
		}, config.Extra...)
	}
	return nil
}

// provision runs witan init if the cluster is witan's, and returns the credentials for its clients.
func (c *cluster) provision(ctx context.Context, dir string) (credentials, error) {
	trusted := secure.ClientTLS().RootCAs
	if c.Kind() == procs.Witan {
		key, err := c.runInit(ctx, dir)
		if err != nil {
			return credentials{}, err
		}
		trusted = x509.NewCertPool()
		trusted.AddCert(key.Clients.Certificate())
	}
	return credentials{tls: &tls.Config{RootCAs: trusted}, password: secure.RootPassword()}, nil
}

func (c *cluster) runInit(ctx context.Context, dir string) (*clusterkey.Key, error) {
	key, err := clusterkey.New()
	if err != nil {
		return nil, err
	}
	encoded, err := key.Encode()
	if err != nil {
		return nil, err
	}
	// Only the files are needed. The flags would replace witan's own certificates, and demand one from each client.
	if _, err := secure.KeyFlags(dir, encoded); err != nil {
		return nil, err
	}
	return key, c.Members[0].Init(ctx, dir)
}

// enableAuth does for etcd what witan init does for witan.
func (c *client) enableAuth(ctx context.Context) error {
	err := retry(ctx, func(ctx context.Context) error {
		_, err := c.read(ctx)
		return err
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	auth := pb.NewAuthClient(c.conn)
	if _, err := auth.UserAdd(ctx, &pb.AuthUserAddRequest{Name: rootUser, Password: c.password}); err != nil {
		return err
	}
	if _, err := auth.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: rootUser, Role: rootUser}); err != nil {
		return err
	}
	_, err = auth.AuthEnable(ctx, &pb.AuthEnableRequest{})
	return err
}

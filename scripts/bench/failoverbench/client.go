package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	grpccredentials "google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"github.com/witan-kv/witan/scripts/internal/procs"
)

// client calls one member. It uses gRPC directly, because the retries and backoff of etcd's library would be part of
// the measurement. It is safe for concurrent use once startSession has returned.
type client struct {
	url      string
	conn     *grpc.ClientConn
	http     *http.Client
	password string // "" without authentication
	token    string
}

func dial(url string, access credentials) (*client, error) {
	transport := insecure.NewCredentials()
	if access.tls != nil {
		transport = grpccredentials.NewTLS(access.tls)
	}
	// By default, gRPC waits a second before it dials again, which would hide how soon a member has started.
	redial := grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: interval, Multiplier: 1, MaxDelay: interval},
		MinConnectTimeout: patience,
	}
	conn, err := grpc.NewClient("passthrough:///"+procs.Address(url),
		grpc.WithTransportCredentials(transport), grpc.WithConnectParams(redial), grpc.WithNoProxy())
	if err != nil {
		return nil, err
	}
	// With HTTP/2, as with gRPC, giving up on a request does not cost a TLS handshake.
	web := &http.Client{Transport: &http.Transport{TLSClientConfig: access.tls.Clone(), ForceAttemptHTTP2: true}}
	return &client{url: url, conn: conn, http: web, password: access.password}, nil
}

func (c *client) close() {
	_ = c.conn.Close() // it only fails if it is closed already
	c.http.CloseIdleConnections()
}

// startSession gets the token for later calls, if the cluster requires one.
func (c *client) startSession(ctx context.Context) (err error) {
	if c.password != "" {
		c.token, err = c.logIn(ctx)
	}
	return err
}

func (c *client) logIn(ctx context.Context) (token string, _ error) {
	resp, err := pb.NewAuthClient(c.conn).Authenticate(ctx, &pb.AuthenticateRequest{Name: rootUser, Password: c.password})
	return resp.GetToken(), err
}

func (c *client) withToken(ctx context.Context) context.Context {
	if c.token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, rpctypes.TokenFieldNameGRPC, c.token)
}

// read is a linearizable read of one v3 key.
func (c *client) read(ctx context.Context) (*pb.RangeResponse, error) {
	return pb.NewKVClient(c.conn).Range(c.withToken(ctx), &pb.RangeRequest{Key: []byte("/read")})
}

// call sends an HTTP request with a form as its body, and decodes the response.
func (c *client) call(ctx context.Context, method, path, form string, into any) error {
	req, err := http.NewRequestWithContext(ctx, method, c.url+path, strings.NewReader(form))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if c.password != "" {
		req.SetBasicAuth(rootUser, c.password)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusCreated {
		return fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, body)
	}
	return json.Unmarshal(body, into)
}

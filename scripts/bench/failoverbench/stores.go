package main

import (
	"context"
	"net/http"
	"net/url"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

type v2Store struct{ *client }

func (s v2Store) put(ctx context.Context, key, value string) error {
	return s.call(ctx, http.MethodPut, "/v2/keys"+key, "value="+url.QueryEscape(value), new(struct{}))
}

func (s v2Store) list(ctx context.Context) (map[string]string, error) {
	var resp struct {
		Node struct {
			Nodes []struct{ Key, Value string }
		}
	}
	if err := s.call(ctx, http.MethodGet, "/v2/keys"+keyPrefix+"?quorum=true", "", &resp); err != nil {
		return nil, err
	}
	stored := map[string]string{}
	for _, node := range resp.Node.Nodes {
		stored[node.Key] = node.Value
	}
	return stored, nil
}

type v3Store struct{ *client }

func (s v3Store) put(ctx context.Context, key, value string) error {
	_, err := pb.NewKVClient(s.conn).Put(s.withToken(ctx), &pb.PutRequest{Key: []byte(key), Value: []byte(value)})
	return err
}

func (s v3Store) list(ctx context.Context) (map[string]string, error) {
	all := &pb.RangeRequest{Key: []byte(keyPrefix), RangeEnd: []byte(keyPrefixEnd)}
	resp, err := pb.NewKVClient(s.conn).Range(s.withToken(ctx), all)
	if err != nil {
		return nil, err
	}
	stored := map[string]string{}
	for _, kv := range resp.Kvs {
		stored[string(kv.Key)] = string(kv.Value)
	}
	return stored, nil
}

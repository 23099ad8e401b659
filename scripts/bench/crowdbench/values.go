package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
)

// randomValue returns text that the servers cannot compress much.
func randomValue(size int) []byte {
	var value []byte
	for len(value) < size {
		value = append(value, rand.Text()...)
	}
	return value[:size]
}

// storeV2 sets v2 keys to their values.
func storeV2(ctx context.Context, c *httpClient, values map[string]string) error {
	const batchSize = 500
	for keys := range slices.Chunk(slices.Sorted(maps.Keys(values)), batchSize) {
		var ops []map[string]string
		for _, key := range keys {
			ops = append(ops, map[string]string{"op": "set", "key": key, "value": values[key]})
		}
		batch, err := json.Marshal(map[string]any{"ops": ops})
		if err != nil {
			return err
		}
		if err := c.send(ctx, http.MethodPost, "/v2/batch", batch); err != nil {
			return err
		}
	}
	return nil
}

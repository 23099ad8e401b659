package client_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/witan-kv/witan/openapi/client"
)

func TestIgnoredTimeIsNoticed(t *testing.T) {
	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v2/keys/missing" {
			http.Error(w, `{"errorCode":100,"message":"Key not found","index":9}`, http.StatusNotFound)
			return
		}
		fmt.Fprint(w, `{"action":"get","count":1,"node":{"key":"/k"}}`)
	}))
	defer old.Close()
	c, err := client.New(client.Config{Endpoints: []string{old.URL}})
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"k", "missing"} {
		_, ofIndex := c.IndexAt(t.Context(), key, time.Now())
		_, ofCount := c.Count(t.Context(), key, &client.GetOptions{AtTime: time.Now()})
		if !errors.Is(ofIndex, client.ErrTimeIgnored) || !errors.Is(ofCount, client.ErrTimeIgnored) {
			t.Errorf("%s: %v; %v", key, ofIndex, ofCount)
		}
	}
}

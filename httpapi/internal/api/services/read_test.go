package services

import (
	"errors"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/apierror"
	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/store"
)

func TestListingHasALimit(t *testing.T) {
	var c collector
	c.Services = []service.Service{{Name: "web"}}
	// A long key costs no parsing, and is charged like a long value.
	n := &store.Node{Key: root.Child("web").Child(strings.Repeat("k", 1<<15))}
	for fit := maxListingBytes / entryBytes(n.Key.String(), "a:1"); fit > 0; fit-- {
		if err := c.addNode(n, "a:1"); err != nil {
			t.Fatalf("refused with room for %d more: %v", fit, err)
		}
	}
	if err, ok := errors.AsType[*apierror.Error](c.addNode(n, "a:1")); !ok || err.Kind != apierror.TooLarge {
		t.Errorf("past the limit: %v", err)
	}
}

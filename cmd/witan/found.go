package main

import (
	"fmt"

	"github.com/rs/zerolog"
	"golang.org/x/crypto/bcrypt"

	"github.com/witan-kv/witan/cluster/offline"
	"github.com/witan-kv/witan/cmd/witan/internal/config"
	"github.com/witan-kv/witan/cmd/witan/internal/memlimit"
)

// foundCluster prepares the data directory of the first member of a new cluster, whose only user is root.
// c must be validated. It overwrites nothing, and stores only a hash of the password.
func foundCluster(c *config.Config, rootPassword string) error {
	hash, err := bcrypt.GenerateFromPassword([]byte(rootPassword), c.BcryptCost)
	if err != nil {
		return fmt.Errorf("root's password: %w", err)
	}
	node := nodeConfig(c, memlimit.Limit{}, zerolog.Nop())
	return offline.Found(node.Offline(), string(hash))
}

package cluster

import "github.com/witan-kv/witan/store"

// storeOptions returns how the store of a key group is opened.
func storeOptions(c *Config, id *identity, group int) store.Options {
	return store.Options{
		Dir:         groupDir(c.DataDir, group),
		Group:       group,
		Groups:      id.Groups,
		FirstIndex:  id.FirstIndex,
		History:     c.EventHistory,
		MemoryBytes: c.storeBytes(id.Groups),
		Logger:      c.Logger.With().Str("component", "store").Int("group", group).Logger(),
	}
}

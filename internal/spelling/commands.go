package spelling

import "strings"

// The commands of the two programs, so that each can point to the other without linking it.
// A test of each program compares its list with its commands.
var (
	ServerCommands = strings.Fields(`init cert rotate-key health verify restore recover changes replay export snapshot version help man completion`)
	ClientCommands = strings.Fields(`alarm auth backup barrier batch bench changes check cluster-health compaction completion cp defrag del diff
		discover doctor downgrade drain du dump edit elect endpoint env exec-watch find forget get history import lease load lock ls make-mirror
		member migrate mirror mk mkdir move-leader mv options publish put queue register restore rm rmdir role rollback services set setdir
		snapshot status subscribe template top tree txn undo undrain unify update updatedir user v3 version watch weight`)
)

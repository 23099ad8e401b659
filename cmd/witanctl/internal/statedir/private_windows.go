package statedir

import "os"

// isPrivate relies on the permissions of the user's profile, which has the temporary directory too.
func isPrivate(dir os.FileInfo) bool { return dir.IsDir() }

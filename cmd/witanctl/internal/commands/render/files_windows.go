package render

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/windows"
)

// noFollow keeps an open from following a symbolic link. os.OpenFile passes it on to CreateFile.
const noFollow = windows.FILE_FLAG_OPEN_REPARSE_POINT

// umask does not exist on Windows.
const umask = 0

// ownerOf leaves the owner to the system, which has no numbers for users.
func ownerOf(fs.FileInfo) (uid, gid int) { return -1, -1 }

// storedMode returns the mode that a file shows after it was given one. Windows keeps only whether it is read-only.
func storedMode(mode fs.FileMode) fs.FileMode {
	if mode&0o200 == 0 {
		return 0o444
	}
	return 0o666
}

func isWritable(path string) bool {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	return err == nil && f.Close() == nil
}

// copyACL gives a new file the access list of the file that it replaces. Otherwise it would have
// that of the directory, which may let more users read it.
func copyACL(from, to string) error {
	descriptor, err := windows.GetNamedSecurityInfo(from, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errors.ErrUnsupported) || err == nil && descriptor == nil {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read its access list: %w", err)
	}
	list, _, err := descriptor.DACL()
	if err != nil || list == nil { // the file system has none
		return nil
	}
	var what windows.SECURITY_INFORMATION = windows.DACL_SECURITY_INFORMATION | windows.UNPROTECTED_DACL_SECURITY_INFORMATION
	if control, _, err := descriptor.Control(); err != nil || control&windows.SE_DACL_PROTECTED != 0 {
		what = windows.DACL_SECURITY_INFORMATION | windows.PROTECTED_DACL_SECURITY_INFORMATION
	}
	if err := windows.SetNamedSecurityInfo(to, windows.SE_FILE_OBJECT, what, nil, nil, list, nil); err != nil {
		return fmt.Errorf("keep its access list: %w", err)
	}
	return nil
}

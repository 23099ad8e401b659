package localpath

import (
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	for _, path := range []string{"", "-", "last.wbk", "/var/backups", `C:\backups`, "12:00/a", "host:dir", "./s3://bucket", "/mnt/s3://bucket", "a//b"} {
		if err := Check(path); err != nil {
			t.Errorf("%q is refused: %v", path, err)
		}
	}
	for _, url := range []string{"s3://bucket/a", "S3://bucket", "gs://", "file:///var/backups", "git+ssh://host/a", "https://me:secret@host/a"} {
		if err := Check(url); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: %v", url, err)
		}
	}
}

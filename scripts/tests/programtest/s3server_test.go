//go:build e2e

package programtest

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/witan-kv/witan/internal/testutil/freeport"
	"github.com/witan-kv/witan/internal/testutil/launch"
)

const (
	bucket    = "backups"
	accessKey = "witan"
	secretKey = "a/secret+key"
)

// With an identity, SeaweedFS checks the signature of every request.
const s3Identities = `{"identities": [
  {"name": "witan", "credentials": [{"accessKey": %q, "secretKey": %q}], "actions": ["Admin", "Read", "Write", "List"]}
]}`

// s3Server is SeaweedFS with its S3 API, and with an empty bucket.
type s3Server struct {
	*weed
	address string
}

func startS3Server(t *testing.T) *s3Server {
	s := &s3Server{weed: newWeed(t), address: freeport.Address(t)}
	identities := filepath.Join(s.dir, "s3.json")
	writeFile(t, identities, fmt.Sprintf(s3Identities, accessKey, secretKey))
	s.args = append(s.args, "-s3", "-s3.config="+identities, "-s3.localSocket="+s.dir+"/s3.sock", "-s3.port.iceberg=0",
		"-s3.port="+portOf(t, s.address))
	s.addPort(t, "s3.port.grpc")
	s.Child = launch.ForTest(t, s.command())
	eventually(t, func() error {
		_, err := output(s.rclone("mkdir", "s3:"+bucket))
		return err
	})
	return s
}

// rclone returns a command of rclone, in which the remote s3: is this server.
func (s *s3Server) rclone(args ...string) *exec.Cmd {
	cmd := command(s.dir, *rcloneBinary, append([]string{"--config=", "--retries=1", "--low-level-retries=1"}, args...)...)
	for _, setting := range []string{
		"TYPE=s3", "PROVIDER=SeaweedFS", "ENDPOINT=http://" + s.address, "ACCESS_KEY_ID=" + accessKey, "SECRET_ACCESS_KEY=" + secretKey,
	} {
		cmd.Env = append(cmd.Env, "RCLONE_CONFIG_S3_"+setting)
	}
	return cmd
}

// list returns the paths of the objects in the bucket that end with suffix.
func (s *s3Server) list(t *testing.T, suffix string) (paths []string) {
	for path := range strings.SplitSeq(mustOutput(t, s.rclone("lsf", "--recursive", "--files-only", "s3:"+bucket)), "\n") {
		if strings.HasSuffix(path, suffix) {
			paths = append(paths, path)
		}
	}
	return paths
}

// unfinishedUploads returns the keys of the multipart uploads that were neither completed nor aborted.
func (s *s3Server) unfinishedUploads(t *testing.T) (keys []string) {
	var byBucket map[string][]struct{ Key string }
	must(t, json.Unmarshal([]byte(mustOutput(t, s.rclone("backend", "list-multipart-uploads", "s3:"+bucket))), &byBucket))
	for _, upload := range byBucket[bucket] {
		keys = append(keys, upload.Key)
	}
	return keys
}

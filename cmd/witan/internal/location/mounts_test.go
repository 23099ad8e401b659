package location

import (
	"strings"
	"testing"

	"github.com/moby/sys/mountinfo"
)

func TestStorageOfMounts(t *testing.T) {
	for source, want := range map[string]Storage{
		"ext4 /var/lib/docker/volumes/ID/_data":                    Private,
		"xfs /ID/_data":                                            Private,
		"ext4 /io.containerd.grpc.v1.cri/containers/ID/volumes/ID": Private,
		"ext4 /var/lib/docker/volumes/kv/_data":                    Volume,
		"ext4 /volumes/ID/_data/local-path-provisioner/pvc-1":      Volume, // the node is itself a container
		"ext4 /":    Volume,
		"tmpfs /kv": Volume, // a directory in the host's /tmp
		"tmpfs /":   Scratch,
		"ext4 /var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/d": Scratch,
	} {
		kind, root, _ := strings.Cut(strings.ReplaceAll(source, "ID", strings.Repeat("5e", 32)), " ")
		if got := storageOf(&mountinfo.Info{Mountpoint: "/var/lib/witan", FSType: kind, Root: root}); got != want {
			t.Errorf("%s: got %d, want %d", source, got, want)
		}
	}
}

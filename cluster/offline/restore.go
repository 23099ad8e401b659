package offline

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/witan-kv/witan/cluster/internal/bootstrap"
	"github.com/witan-kv/witan/cluster/internal/datadir"
	"github.com/witan-kv/witan/cluster/internal/groupid"
	"github.com/witan-kv/witan/cluster/internal/v2groups"
	"github.com/witan-kv/witan/cluster/v2auth"
	"github.com/witan-kv/witan/cluster/v3auth"
	"github.com/witan-kv/witan/internal/formats"
	"github.com/witan-kv/witan/store"
	"github.com/witan-kv/witan/store/backup"
)

// Restored is the result of Restore.
type Restored struct {
	Backup     backup.Info
	Nodes      uint64
	TreeUsers  UserReport
	ClusterID  uint64
	MemberID   uint64
	Groups     int
	FirstIndex uint64 // the first change gets a higher index
	Bumped     bool   // the numbers come from an exact bump

	// Of the v3 API.
	FlatKeys, Leases uint64
	FlatUsers        UserReport
	FirstRevision    int64

	Etcd *EtcdReport // nil unless the file was a snapshot of etcd
}

// Restore creates the data directory of one initial member of a new cluster from the backup, or snapshot of
// etcd 3, in r. The cluster's indexes and revisions start exactly bump above the backup's, or with
// DefaultIndexBump at a number from the clock. All members of c.InitialCluster must be restored from the
// same backup with the same settings.
//
// c.DataDir must be missing, empty, or that of a member which has only waited for its cluster. After
// an error it holds no data, and is missing if it was. After a crash it holds a marker file, and no
// member starts from it. Temporary files are on its disk.
func Restore(ctx context.Context, c Config, r io.Reader, bump uint64) (_ Restored, err error) {
	if err := c.checkVersionLimit("restore"); err != nil {
		return Restored{}, err
	}
	existing, missing := splitMissing(c.DataDir)
	in, err := c.openChecked(ctx, r, existing)
	if err != nil {
		return Restored{}, err
	}
	defer in.Close()
	info := in.Info()
	if c.Groups == 0 {
		c.Groups = info.Groups
	}
	if err := c.validate("restore"); err != nil {
		return Restored{}, err
	}
	v3Users, err := v3auth.Decode(info.FlatAuth)
	if err != nil {
		return Restored{}, err
	}
	first, err := c.planStart(&info, v3Users, bump)
	if err != nil {
		return Restored{}, err
	}
	if first.users > 0 {
		v3Users = v3Users.Renumbered(first.users)
	}
	if info.Unified {
		v3Users = v3Users.WithUnified(true)
	}
	lock, err := claimEmpty(c.DataDir)
	if err != nil {
		return Restored{}, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, undoRestore(c.DataDir))
			for _, dir := range missing {
				_ = os.Remove(dir) // it stays if something else has moved in
			}
		}
		err = errors.Join(err, lock.Close())
	}()
	lineage, err := loadStores(ctx, &c, in, first)
	if err != nil {
		return Restored{}, err
	}
	c.Token += "\n" + lineage // new ids keep out members of the old cluster and of other restores
	id, err := c.bootstrap().InitialMemberIdentity()
	if err != nil {
		return Restored{}, err
	}
	id.FirstIndex, id.Lineage, id.ClaimsV3 = first.index, lineage, info.FoundedWithV3
	inheritV3(id)
	id.V3Auth = v3Users
	if id.Auth, err = v2auth.Decode(info.Auth); err != nil {
		return Restored{}, err
	}
	if err := id.Save(c.DataDir); err != nil {
		return Restored{}, err
	}
	if err := removeSync(c.DataDir, datadir.RestoringFile); err != nil {
		return Restored{}, fmt.Errorf("cluster: restore: %w", err)
	}
	treeUsers, flatUsers := userReports(id.Auth, v3Users)
	return Restored{
		Backup: info, Nodes: in.Nodes(), ClusterID: id.ClusterID, MemberID: id.MemberID, Groups: id.Groups, FirstIndex: max(first.index, first.clock),
		FlatKeys: in.FlatKeys(), Leases: in.Leases(), FlatUsers: flatUsers, FirstRevision: int64(max(first.revision, first.clock)),
		TreeUsers: treeUsers, Bumped: first.exact, Etcd: etcdReport(in),
	}, nil
}

// openChecked is openSource with the demands of c.
func (c *Config) openChecked(ctx context.Context, r io.Reader, tempDir string) (source, error) {
	in, err := openSource(ctx, r, tempDir, c.SkipHashCheck)
	if err != nil {
		return nil, err
	}
	if etcd := etcdReport(in); etcd != nil && !etcd.Checksummed && c.RequireHash && !c.SkipHashCheck {
		in.Close()
		return nil, errors.New("the snapshot of etcd has no SHA-256 at its end; for a copy of member/snap/db, add --skip-hash-check")
	}
	return in, nil
}

func (c *Config) bootstrap() *bootstrap.Config {
	return &bootstrap.Config{Name: c.Name, PeerURLs: c.PeerURLs, InitialCluster: c.InitialCluster, Token: c.Token, Groups: c.Groups}
}

// firstVersion is the cluster version at which Found and Restore begin a cluster. Lower ones have neither
// one set of users for both APIs, nor numbers that follow the clock.
const firstVersion = formats.ClusterContinuity

// checkVersionLimit returns an error if c.MaxClusterVersion forbids firstVersion.
func (c *Config) checkVersionLimit(command string) error {
	if c.MaxClusterVersion == 0 || c.MaxClusterVersion >= firstVersion {
		return nil
	}
	return fmt.Errorf("cluster: %s: the new cluster needs cluster version %d, but the limit is %d; raise or remove --max-cluster-version (WITAN_MAX_CLUSTER_VERSION)",
		command, firstVersion, c.MaxClusterVersion)
}

// validate checks the settings of a command before the long work begins.
func (c *Config) validate(command string) error {
	if c.Groups < 1 || c.Groups > v2groups.MaxGroups {
		return fmt.Errorf("cluster: %s: %d groups: must be 1 to %d", command, c.Groups, v2groups.MaxGroups)
	}
	id, err := c.bootstrap().InitialMemberIdentity()
	if err != nil {
		return err
	}
	if err := c.bootstrap().CheckOwnURLs(id); err != nil {
		return fmt.Errorf("cluster: %s: %w", command, err)
	}
	return nil
}

// cancelCheckNodes is the number of nodes between two checks for cancellation.
const cancelCheckNodes = 1024

// loader is a store that is being filled. See store.BulkLoader.
type loader interface {
	Finish(lineage string) error
	Abort() error
}

// loadStores distributes the content of a backup over new stores, and returns their lineage.
func loadStores(ctx context.Context, c *Config, in source, first start) (lineage string, err error) {
	var loaders []loader // the unfinished ones
	defer func() {
		for _, l := range loaders {
			err = errors.Join(err, l.Abort())
		}
	}()
	stores := c.stores(&datadir.Identity{Groups: c.Groups, FirstIndex: first.index})
	v3Loader, err := loadV3(ctx, stores, in, first.revision)
	if err != nil {
		return "", err
	}
	loaders = append(loaders, v3Loader)
	var trees []*store.BulkLoader
	for g := range c.Groups {
		l, err := store.NewBulkLoader(stores.Options(groupid.Key(g)))
		if err != nil {
			return "", fmt.Errorf("cluster: restore: group %d: %w", g, err)
		}
		loaders, trees = append(loaders, l), append(trees, l)
	}
	for {
		if in.Nodes()%cancelCheckNodes == 0 && ctx.Err() != nil {
			return "", fmt.Errorf("cluster: restore: %w", context.Cause(ctx))
		}
		n, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return "", err
		}
		if err := trees[v2groups.GroupOf(store.ParseKey(n.Key), c.Groups)].Add(&n); err != nil {
			return "", fmt.Errorf("cluster: restore: %w", err)
		}
	}
	lineage = lineageOf(c, in.SHA256(), first)
	for len(loaders) > 0 {
		l := loaders[0]
		loaders = loaders[1:]
		if err := l.Finish(lineage); err != nil {
			return "", fmt.Errorf("cluster: restore: %w", err)
		}
	}
	return lineage, nil
}

// lineageOf hashes the backup's checksum and the settings of a restore. Members that were restored
// differently get different lineages, and so belong to different clusters.
func lineageOf(c *Config, checksum string, first start) string {
	text := []string{
		checksum, strconv.Itoa(c.Groups), strconv.FormatUint(first.index, 10), c.Token,
		strconv.FormatUint(first.revision, 10), "version " + strconv.Itoa(firstVersion),
	}
	if first.mark == datadir.Numbered && len(c.InitialCluster) == 1 {
		text = append(text, rand.Text()) // nobody has to agree, so a second restore need not repeat the cluster id
	}
	var members []string
	for _, p := range c.InitialCluster {
		members = append(members, p.Name+"="+strings.Join(slices.Sorted(slices.Values(p.URLs)), ","))
	}
	slices.Sort(members)
	sum := sha256.Sum256([]byte(strings.Join(append(text, members...), "\n")))
	return hex.EncodeToString(sum[:16]) + first.mark
}

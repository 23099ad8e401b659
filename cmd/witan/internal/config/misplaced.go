package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/witan-kv/witan/cluster"
	"github.com/witan-kv/witan/internal/shell"
)

// Releases up to 0.7.0 can choose another data directory than this one does for the same settings. They rank the
// deployment's default above the configuration file, ignore volumes, and drop certain flags. A member that simply
// obeyed its settings after an upgrade would start empty, or from an outdated copy.
//
// So a start also works out which directory those releases choose. If only that one has data, the member stays
// there. If both have data, each may hold writes that the other lacks, and only the operator can decide. Nothing
// is moved, so a downgrade finds the data too. All releases agree on "--data-dir DIR" as the last flag, which
// therefore ends the search.

// intendedFile is an empty file in a data directory that was created where the settings said. Such a directory cannot
// hold misplaced data, so an operator who names another directory later gets that one.
const intendedFile = "location-intended"

// ParseStart is Parse for a process that is to serve, and must not abandon data that an earlier release has misplaced.
// dropped is the number of leading args that release 0.7.0 ignores.
func ParseStart(args, env []string, dropped int) (c Config, warnings []string, err error) {
	c = defaults()
	p := newParser(&c)
	warnings, err = p.parse(&c, args, env)
	warnings = append(warnings, p.notices...)
	if err != nil || c.Help || c.Version || c.Proxy != "off" {
		return c, warnings, err
	}
	deployed := ownVariables(env)[defaultDataDirVariable]
	if deployed != "" {
		warnings = append(warnings, c.unusedVolumes()...)
	}
	for _, seen := range [][]string{args[dropped:], args} { // by 0.7.0, and by the releases before it
		earlier := releasedDataDir(seen, env, p.files)
		if earlier == "" || sameDirectory(earlier, c.DataDir) {
			continue
		}
		if earlier == deployed {
			warnings = append(warnings, c.warnOfLostVolume(earlier)...)
		}
		more, err := c.findMisplacedData(earlier)
		warnings = append(warnings, more...)
		if err != nil {
			return c, warnings, err
		}
	}
	return c, unique(warnings), nil
}

// releasedDataDir returns the data directory that releases up to 0.7.0 choose, or "" if they reject the settings.
func releasedDataDir(args, env []string, files fileCache) string {
	variables := ownVariables(env)
	if _, replaced := variables["ETCD_DATA_DIR"]; !replaced {
		variables["ETCD_DATA_DIR"] = variables[defaultDataDirVariable]
	}
	delete(variables, defaultDataDirVariable)
	var releasedEnv []string
	for name, value := range variables {
		releasedEnv = append(releasedEnv, name+"="+value)
	}
	scan := newParser(new(Config))
	_, _, _ = scan.prepare(args) // parse reports the error
	args = slices.Clone(args)
	for _, i := range slices.Backward(scan.swallowed) {
		args = slices.Delete(args, i, i+1)
	}
	c := defaults()
	p := newParser(&c)
	p.files = files
	if _, err := p.parse(&c, args, releasedEnv); err != nil {
		return ""
	}
	return c.DataDir
}

// fromEarlierRelease is the source of a data directory that holds misplaced data.
const fromEarlierRelease = "existing data of an earlier release"

// findMisplacedData switches c.DataDir to earlier if the member's data is only there.
func (c *Config) findMisplacedData(earlier string) (warnings []string, err error) {
	wanted := shell.Quote(absolute(c.DataDir))
	other := shell.Quote(absolute(earlier))
	choice := fmt.Sprintf("add --data-dir %s or --data-dir %s at the end of the command line (docs/upgrade.md#data-in-an-unexpected-directory)", other, wanted)
	if _, err := cluster.HasData(earlier); errors.Is(err, fs.ErrPermission) {
		return nil, fmt.Errorf("the settings select the data directory %s, but an earlier release may have stored this member's data in %s, "+
			"which this user cannot read. To choose one, %s", wanted, other, choice)
	}
	if !hasMemberFiles(earlier) {
		return nil, nil
	}
	intended := firstExisting(earlier, intendedFile) != "" && c.sources["data-dir"] != fromVolume
	switch {
	case intended && hasMemberFiles(c.DataDir):
		return nil, nil
	case intended:
		return []string{fmt.Sprintf("the data directory %s is empty; the data in %s, which was created with other settings, is not used", wanted, other)}, nil
	case hasMemberFiles(c.DataDir):
		return nil, fmt.Errorf("two directories hold a member's data: the settings select %s, but release 0.7.0 or earlier uses %s for the same settings. "+
			"Each may have keys that the other lacks, and neither was changed. To choose one, %s", wanted, other, choice)
	}
	c.DataDir = earlier
	c.sources["data-dir"] = fromEarlierRelease
	return []string{fmt.Sprintf("the data directory %s is not used, because this member's data is in %s, where release 0.7.0 or earlier stores it for the same settings. "+
		"Stop the member and move the data, above all if it is not on a permanent volume (docs/upgrade.md#data-in-an-unexpected-directory)", wanted, other)}, nil
}

// warnOfLostVolume covers a new container, which lacks the anonymous volume that held the misplaced data of its
// predecessor. The member cannot tell that from an upgrade that has skipped the faulty release, so it only warns.
func (c *Config) warnOfLostVolume(earlier string) []string {
	if hasMemberFiles(earlier) || !hasMemberFiles(c.DataDir) || firstExisting(c.DataDir, intendedFile) != "" {
		return nil
	}
	return []string{fmt.Sprintf("the data in %s may be outdated: if release 0.7.0 ran with these settings, it stored newer keys in %s of the previous container. "+
		"If your keys are complete, add --data-dir %[1]s at the end of the command line (docs/upgrade.md#data-in-an-unexpected-directory)",
		shell.Quote(absolute(c.DataDir)), shell.Quote(earlier))}
}

// MarkDataDir records that a new data directory is where the settings said.
func (c *Config) MarkDataDir() {
	_ = os.WriteFile(filepath.Join(c.DataDir, intendedFile), nil, 0o600) // without it, later starts are only more cautious
}

func sameDirectory(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return absolute(a) == absolute(b) || errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

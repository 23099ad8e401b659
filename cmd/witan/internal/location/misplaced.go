package location

import (
	"fmt"
	"slices"
)

// followData changes c.Dir if an earlier release has stored this member's data elsewhere. A member that simply obeyed
// its settings after an upgrade would start empty, or from an outdated copy.
func (c *Choice) followData(s Settings, m Machine) error {
	var usual []string // release 0.8.0 chooses among these by other rules, and marks any of them as intended
	if s.Dir == "" {
		usual = m.usualDirs(s)
	}
	dirs := slices.Clone(usual)
	for _, earlier := range s.Earlier {
		dirs = append(dirs, earlier.Dir)
	}
	for _, dir := range dirs {
		if m.Disk.Same(m.abs(dir), m.abs(c.Dir)) {
			continue
		}
		if err := c.consider(s, m, dir, slices.Contains(usual, dir)); err != nil {
			return err
		}
	}
	return nil
}

// consider compares c.Dir with one other directory. isDefault says that the operator has named neither of them.
//
// The cases that keep c.Dir come first, so that another member's data never stops this one. The cases of doubt come
// before the switch, so that a member never opens data that may not be its own.
func (c *Choice) consider(s Settings, m Machine, dir string, isDefault bool) error {
	here := m.Disk.Inspect(m.abs(c.Dir))
	there := m.Disk.Inspect(m.abs(dir))
	wanted := m.quote(c.Dir)
	other := m.quote(dir)
	cure := fmt.Sprintf("To choose one, add --data-dir %s or --data-dir %s at the end of the command line (%s)", other, wanted, misplacedPage)
	owner := s.ownerOf(there)
	// Hosts run several instances, but a container has one, whose name and address may change at every start.
	foreign := owner == anotherMember && (!m.Container || here.HasData)
	// Data that has never served may have been restored for this member, by a command that lacked its settings.
	retired := there.Intended && (there.Started || here.HasData)
	// After a downgrade, the member has run in the other directory more recently.
	overtaken := owner == thisMember && there.Saved.After(here.Saved)
	switch {
	case !there.HasData && !there.Unreadable:
		// A new container lacks the anonymous volume of its predecessor. The member cannot tell that from an upgrade
		// that has skipped the faulty release, so it only warns.
		if dir == s.Deployed && here.HasData && !here.Intended && m.mountOf(dir).Storage != Volume {
			c.warnf("the data in %s may be outdated: if release 0.7.0 ran with these settings, it stored newer keys in %s of the previous container. "+
				"If your keys are complete, add --data-dir %[1]s at the end of the command line (%[3]s)", wanted, other, misplacedPage)
		}
	case !isDefault && (retired || foreign):
		if !here.HasData {
			c.warnf("the data directory %s is empty; the data in %s, which was created with other settings, is not used", wanted, other)
		}
	case !isDefault && here.HasData && here.Intended && !overtaken:
		if owner == thisMember {
			c.warnf("the data in %s is not used, because the settings select %s; release 0.7.0 or earlier would use it, so move it aside (%s)", other, wanted, misplacedPage)
		}
	case isDefault && here.HasData && there.Unreadable: // such as etcd's own directory, which belongs to root
	case there.Unreadable:
		return fmt.Errorf("the settings select the data directory %s, but an earlier release may have stored this member's data in %s, "+
			"which this user cannot read. %s", wanted, other, cure)
	case here.HasData:
		return fmt.Errorf("two directories hold a member's data: the settings select %s, but an earlier release uses %s for the same settings. "+
			"Each may have keys that the other lacks, and neither was changed. %s", wanted, other, cure)
	case !isDefault && (owner != thisMember || there.Intended), owner == anotherMember:
		return fmt.Errorf("the settings select the empty data directory %s, but an earlier release uses %s for the same settings. "+
			"The data there has the name %q and the peer URLs %q, so it may be this member's or another's. %s", wanted, other, there.Name, there.PeerURLs, cure)
	default:
		c.Dir = dir
		c.Misplaced = true
		if !isDefault || m.mountOf(dir).Storage != Volume {
			c.warnf("the data directory %s is not used, because this member's data is in %s, where an earlier release stores it for the same settings. "+
				"Stop the member and move the data, above all if it is not on a permanent volume (%s)", wanted, other, misplacedPage)
		}
	}
	return nil
}

const defaultPeerURL = "http://localhost:2380"

// ownership says whose data a directory holds.
type ownership int

const (
	unclear ownership = iota
	thisMember
	anotherMember
)

// ownerOf compares a stored identity with the settings. A peer URL that the operator has chosen identifies a member,
// even a renamed one. Otherwise one difference decides nothing: a member can get a new address, and two instances on
// one machine may both keep the default name or the default peer URL.
func (s Settings) ownerOf(found Contents) ownership {
	var sameName, sameURL bool
	for _, reading := range append([]Member{s.Member}, s.Earlier...) {
		sameName = sameName || found.Name == reading.Name
		for _, u := range reading.PeerURLs {
			sameURL = sameURL || slices.Contains(found.PeerURLs, u)
		}
	}
	otherName := !sameName && found.Name != "" // the identity of a member that has joined lacks its name
	switch {
	case sameURL && (!otherName || !slices.Contains(found.PeerURLs, defaultPeerURL)):
		return thisMember
	case !sameURL && otherName:
		return anotherMember
	}
	return unclear
}

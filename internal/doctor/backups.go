package doctor

// checkNewestBackup reports what a member has found when it last looked at its newest backup.
func (f *Findings) checkNewestBackup(m *Member) {
	switch newest := "the newest backup of " + m.label(); {
	case m.metrics["witan_backup_newest_missing"] > 0:
		f.add(Warning, newest+" is missing",
			"The member's log names the file. Check that the storage is mounted, and that nothing else removes files. "+
				"Then restart the member, which makes a new backup unless an older one is still recent.")
	case m.metrics["witan_backup_newest_damaged"] > 0:
		f.add(Warning, newest+" is cut short or damaged",
			"The member's log names the file. Check the storage, and move that file away. "+
				"Then restart the member, which makes a new backup unless an older one is still recent.")
	}
}

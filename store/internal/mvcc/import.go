package mvcc

import (
	"errors"

	"github.com/witan-kv/witan/store/internal/badgerguard"
)

// Importer fills a new database with the output of [View.Export]. It does not sync its writes: the
// database is durable after Commit and Close. It is not safe for concurrent use.
type Importer struct {
	db      *DB
	writer  *badgerguard.Writer
	segment []event // not written yet
	mapped  int     // bytes that were added since the pages of the files were released
}

// releaseBytes is how much an Importer adds before it releases the pages of the files that it has written.
const releaseBytes = 8 << 20

// NewImporter creates a database in dir. The caller must call Close.
func NewImporter(dir string, o DBOptions) (*Importer, error) {
	db, err := open(o.badgerOptions(dir).WithSyncWrites(false), o)
	if err != nil {
		return nil, err
	}
	return &Importer{db: db, writer: db.Guard.NewWriter()}, nil
}

// Add writes a version, an event, or the journal under [JournalKey]. Events must be ascending.
func (im *Importer) Add(m Mutation) error {
	if im.mapped += len(m.Key) + len(m.Value); im.mapped >= releaseBytes {
		im.db.Guard.ReleasePages()
		im.mapped = 0
	}
	if m.Key == JournalKey {
		return im.db.journalEntries(JournalWrite{Bytes: []byte(m.Value)}, im.writer.Add)
	}
	if m.Key[0] != SpaceHistory {
		return im.writer.Add(versionEntry(m.Key, m.Version))
	}
	e := event{index: m.Index, value: m.Value, size: len(m.Value)}
	if im.segment = append(im.segment, e); e.endsSegment() {
		return im.writeSegment()
	}
	return nil
}

func (im *Importer) writeSegment() error {
	if len(im.segment) == 0 {
		return nil
	}
	entry := im.db.segmentEntry(im.segment, metaUnpacked)
	im.segment = im.segment[:0]
	return im.writer.Add(entry)
}

// Commit writes the buffered data and then the checkpoint record.
func (im *Importer) Commit(record []byte) error {
	if err := errors.Join(im.writeSegment(), im.writer.Flush()); err != nil {
		return err
	}
	return im.db.writeCheckpoint(record)
}

// Close closes the database. Without a successful Commit the caller should delete it.
func (im *Importer) Close() error {
	return im.db.Close()
}

package etcdsnap

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"time"

	"go.etcd.io/bbolt"
)

// windowBytes is how much of a bucket is read through one mapping of the file. Mapped pages count as the
// process's memory, and the kernel maps the neighbors of each as well.
const windowBytes = 256 << 10

// database is a file of bbolt that has passed checkPages.
type database struct{ file *os.File }

// view maps the file, calls read, and unmaps it. If the file shrinks or its disk fails meanwhile, the fault
// becomes an error.
func (d database) view(read func(*bbolt.Tx) error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = damaged("it cannot be read, or has changed while it was read: %v", p)
		}
	}()
	db, err := bbolt.Open(d.file.Name(), 0, &bbolt.Options{
		ReadOnly: true, Timeout: time.Second,
		OpenFile: func(string, int, os.FileMode) (*os.File, error) { return duplicate(d.file) },
	})
	if err != nil {
		return fmt.Errorf("open the snapshot of etcd: %w", err)
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return db.View(read)
}

// scan calls visit for each record of a bucket, in ascending order. The arguments are valid only in the call.
func (d database) scan(ctx context.Context, bucket string, visit func(key, value []byte) error) error {
	s := scanner{bucket: bucket, visit: visit}
	for !s.done {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := d.view(s.window); err != nil {
			return err
		}
	}
	return nil
}

// scanner is the state of a scan between two mappings.
type scanner struct {
	bucket string
	visit  func(key, value []byte) error
	last   []byte // the key that was visited last; nil before the first
	done   bool
}

// window visits the next windowBytes of the bucket.
func (s *scanner) window(tx *bbolt.Tx) error {
	cursor := tx.Bucket([]byte(s.bucket)).Cursor()
	key, value := cursor.First()
	if s.last != nil {
		if found, _ := cursor.Seek(s.last); !bytes.Equal(found, s.last) {
			return s.disorder()
		}
		key, value = cursor.Next()
	}
	for read := 0; key != nil && read < windowBytes; key, value = cursor.Next() {
		if value == nil || bytes.Compare(key, s.last) <= 0 { // a nil value is a bucket
			return s.disorder()
		}
		if err := s.visit(key, value); err != nil {
			return err
		}
		s.last, read = append(s.last[:0], key...), read+elementSize+len(key)+len(value)
	}
	s.done = key == nil
	return nil
}

func (s *scanner) disorder() error {
	return damaged("its bucket %q is out of order after the record %.32x", s.bucket, s.last)
}

package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

const (
	// partBytes is how much of an upload is in memory. S3 allows 10,000 parts: 78 GiB.
	partBytes = 8 << 20

	// stallTimeout is how long a listing, a removal or one part of an upload may take.
	stallTimeout = 5 * time.Minute
)

var errStalled = fmt.Errorf("no progress for %v", stallTimeout)

// List returns the names of the objects right below l that begin with prefix.
func (l *Location) List(ctx context.Context, prefix string) ([]string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, stallTimeout, errStalled)
	defer cancel()
	var names []string
	for o := range l.client.ListObjectsIter(ctx, l.bucket, minio.ListObjectsOptions{Prefix: l.key(prefix)}) {
		if o.Err != nil {
			return nil, l.wrap("list", o.Err)
		}
		names = append(names, strings.TrimPrefix(o.Key, l.key("")))
	}
	return names, l.wrap("list", context.Cause(ctx))
}

// Remove deletes the object with the given name below l.
func (l *Location) Remove(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, stallTimeout, errStalled)
	defer cancel()
	return l.wrap("remove "+name+" from", l.client.RemoveObject(ctx, l.bucket, l.key(name), minio.RemoveObjectOptions{}))
}

// RemoveUnfinished aborts the uploads of names that begin with prefix. No listing
// shows their parts, but they are paid for. It never fails: a policy that
// forbids this must not prevent new uploads.
func (l *Location) RemoveUnfinished(ctx context.Context, prefix string) error {
	ctx, cancel := context.WithTimeoutCause(ctx, stallTimeout, errStalled)
	defer cancel()
	for upload := range l.client.ListIncompleteUploads(ctx, l.bucket, l.key(prefix), true) {
		if upload.Err == nil {
			_ = minio.Core{Client: l.client}.AbortMultipartUpload(ctx, l.bucket, upload.Key, upload.UploadID)
		}
	}
	return nil
}

// Save uploads what write writes, as it is written, under the given name below l.
// The object appears only if write returns nil. When ctx ends, Save does not wait for
// the upload to be aborted, which takes a minute if the store does not answer.
func (l *Location) Save(ctx context.Context, name string, write func(io.Writer) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(stallTimeout, func() { cancel(errStalled) })
	defer stalled.Stop()
	r, w := io.Pipe()
	context.AfterFunc(ctx, func() { _ = r.Close() })
	uploaded := make(chan error, 1)
	go func() {
		_, err := l.client.PutObject(ctx, l.bucket, l.key(name), r, -1, minio.PutObjectOptions{
			PartSize: partBytes, SendContentMd5: true,
			DisableContentSha256: true, // not every store reads signed chunks; the MD5 is signed
		})
		_ = r.Close() // ends write if the upload has failed
		uploaded <- err
	}()
	err := write(progressWriter{w, stalled})
	if err != nil {
		err = errors.New(err.Error()) // the client takes an EOF of any kind for the end of the data
	}
	_ = w.CloseWithError(err)
	select {
	case err = <-uploaded:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	return l.wrap("upload to", err)
}

// progressWriter restarts a timer with every write.
type progressWriter struct {
	w       io.Writer
	stalled *time.Timer
}

func (p progressWriter) Write(b []byte) (int, error) {
	p.stalled.Reset(stallTimeout)
	return p.w.Write(b)
}

// Open begins to download the object at l. The error is fs.ErrNotExist if there is none.
func (l *Location) Open(ctx context.Context) (io.ReadCloser, error) {
	body, _, _, err := minio.Core{Client: l.client}.GetObject(ctx, l.bucket, l.path, minio.GetObjectOptions{})
	if l.path == "" || minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		err = fs.ErrNotExist
	}
	return body, l.wrap("download", err)
}

package s3

import (
	"cmp"
	"context"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// pageTimeout is how long a page of a listing may take. It leaves time for a second attempt within retryTimeout.
const pageTimeout = 45 * time.Second

// requestTimeout is how long a removal or one part of an upload may take.
const requestTimeout = 5 * time.Minute

func withRequestTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, requestTimeout, noProgressError(requestTimeout))
}

// List returns the names of the objects and folders below l that begin with prefix. It enters no further folder.
func (l *Location) List(ctx context.Context, prefix string) (names []string, err error) {
	err = l.retry(ctx, func() (err error) {
		names, err = l.listOnce(ctx, prefix)
		return err
	})
	return names, l.wrap("list", err)
}

func (l *Location) listOnce(ctx context.Context, prefix string) (names []string, _ error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(pageTimeout, func() { cancel(noProgressError(pageTimeout)) })
	defer stall.Stop()
	for o := range l.client.ListObjectsIter(ctx, l.bucket, minio.ListObjectsOptions{Prefix: l.key(prefix), FetchOwner: new(false)}) {
		if o.Err != nil {
			return nil, cmp.Or(context.Cause(ctx), o.Err)
		}
		stall.Reset(pageTimeout)
		names = append(names, strings.TrimPrefix(o.Key, l.key("")))
	}
	return names, context.Cause(ctx)
}

// Stat returns nil if the object with the given name below l exists.
func (l *Location) Stat(ctx context.Context, name string) error {
	_, err := l.Size(ctx, name)
	return err
}

// Size returns the size of the object with the given name below l. The error is fs.ErrNotExist if there is none.
func (l *Location) Size(ctx context.Context, name string) (int64, error) {
	ctx, cancel := withRequestTimeout(ctx)
	defer cancel()
	info, err := l.client.StatObject(ctx, l.bucket, l.key(name), minio.StatObjectOptions{})
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		err = fs.ErrNotExist
	}
	return info.Size, l.wrap("look for "+name+" in", err)
}

// Remove deletes the object with the given name below l.
func (l *Location) Remove(ctx context.Context, name string) error {
	ctx, cancel := withRequestTimeout(ctx)
	defer cancel()
	err := l.client.RemoveObject(ctx, l.bucket, l.key(name), minio.RemoveObjectOptions{})
	// The library expects Amazon's 204. Other stores confirm with 200, and respond with 404 if the object is gone already.
	if status := minio.ToErrorResponse(err).StatusCode; status == http.StatusOK || status == http.StatusNotFound {
		return nil
	}
	return l.wrap("remove "+name+" from", err)
}

// RemoveUnfinished aborts the uploads of names that begin with prefix and are own. No listing
// shows their parts, but they are paid for. It never fails: a policy that
// forbids this must not prevent new uploads.
func (l *Location) RemoveUnfinished(ctx context.Context, prefix string, own func(name string) bool) error {
	ctx, cancel := withRequestTimeout(ctx)
	defer cancel()
	for upload := range l.client.ListIncompleteUploads(ctx, l.bucket, l.key(prefix), true) {
		if upload.Err == nil && own(strings.TrimPrefix(upload.Key, l.key(""))) {
			_ = l.client.AbortMultipartUpload(ctx, l.bucket, upload.Key, upload.UploadID)
		}
	}
	return nil
}

package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// stallTimeout is how long a download waits for the next byte before it connects again.
const stallTimeout = 15 * time.Second

var (
	errStalled  error = noProgressError(stallTimeout)
	errReplaced       = errors.New("the object was replaced meanwhile")
)

// Open begins to download the object at l. The error is fs.ErrNotExist if there is none, or if l is a folder.
//
// The download resumes after a connection has broken or stalled. If that fails, the error is no
// kind of EOF, so that a reader does not take the object for truncated.
func (l *Location) Open(ctx context.Context) (io.ReadCloser, error) {
	if l.path == "" {
		return nil, l.wrap("download", fs.ErrNotExist)
	}
	d := &download{ctx: ctx, from: l}
	err := l.retry(ctx, d.connect)
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		err = fs.ErrNotExist
	}
	if err != nil {
		return nil, l.wrap("download", err)
	}
	// SeaweedFS serves a folder as an empty object without an ETag.
	if d.object.Size == 0 && d.object.ETag == "" {
		_ = d.Close()
		return nil, l.wrap("download", fs.ErrNotExist)
	}
	return d, nil
}

// Get is Open for the object with the given name below l.
func (l *Location) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	object := *l
	object.path = l.key(name)
	return object.Open(ctx)
}

// download reads one version of an object over as many connections as it takes.
type download struct {
	ctx    context.Context
	from   *Location
	object *minio.ObjectInfo // of the first response; its Size is -1 if unknown
	offset int64             // bytes returned so far

	body    io.ReadCloser // nil between connections
	skip    int64         // bytes of body that lie before offset
	request context.Context
	cancel  context.CancelCauseFunc // of request
}

func (d *download) Read(p []byte) (int, error) {
	for start, pause := time.Now(), time.Duration(0); ; pause = retryPause {
		n, err := d.readOnce(p)
		d.offset += int64(n)
		if err == nil {
			return n, nil
		}
		_ = d.Close()
		switch {
		case n > 0:
			return n, nil // the next call connects again, or reports the end
		case d.offset == d.object.Size:
			return 0, io.EOF
		case d.ctx.Err() != nil, isPermanent(err), time.Since(start) >= retryTimeout:
			return 0, d.from.wrap("download", fmt.Errorf("the transfer broke after %d bytes and could not be resumed, which says nothing about the backup: %s",
				d.offset, cmp.Or(context.Cause(d.ctx), err).Error()))
		}
		select {
		case <-time.After(pause):
		case <-d.ctx.Done():
		}
	}
}

// readOnce reads from the present connection, or else from a new one.
func (d *download) readOnce(p []byte) (n int, err error) {
	if d.offset == d.object.Size {
		return 0, io.EOF
	}
	if d.body == nil {
		if err := d.connect(); err != nil {
			return 0, err
		}
	}
	for d.skip > 0 && len(p) > 0 {
		if n, err = d.readBody(p[:min(int64(len(p)), d.skip)]); err != nil {
			return 0, err
		}
		d.skip -= int64(n)
	}
	if n, err = d.readBody(p); errors.Is(err, io.EOF) && d.object.Size < 0 {
		d.object.Size = d.offset + int64(n)
	}
	return n, err
}

func (d *download) readBody(p []byte) (n int, err error) {
	err = d.unlessStalled(func() error {
		n, err = d.body.Read(p)
		return err
	})
	return n, err
}

// unlessStalled runs a step of the present request, and ends the request if that takes too long.
// The time between steps, in which the caller works, does not count.
func (d *download) unlessStalled(step func() error) error {
	cancel := d.cancel
	defer time.AfterFunc(stallTimeout, func() { cancel(errStalled) }).Stop()
	if err := step(); err != nil {
		return cmp.Or(context.Cause(d.request), err)
	}
	return nil
}

// connect requests the object from d.offset on.
func (d *download) connect() error {
	var options minio.GetObjectOptions
	if d.offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	}
	d.request, d.cancel = context.WithCancelCause(d.ctx)
	err := d.unlessStalled(func() error {
		body, object, header, err := d.from.client.GetObject(d.request, d.from.bucket, d.from.path, options)
		if err != nil {
			return err
		}
		d.body, d.skip, d.object = body, 0, cmp.Or(d.object, &object)
		switch span := header.Get("Content-Range"); {
		case object.ETag != d.object.ETag:
			return errReplaced
		case span == "":
			d.skip = d.offset // the store, or a proxy, ignores ranges
		case !strings.HasPrefix(span, fmt.Sprintf("bytes %d-", d.offset)):
			return fmt.Errorf("the store sent the wrong range %q", span)
		}
		return nil
	})
	if err != nil {
		_ = d.Close()
	}
	return err
}

// Close ends the present connection.
func (d *download) Close() error {
	d.cancel(nil)
	if d.body != nil {
		_ = d.body.Close() // it was only read
		d.body = nil
	}
	return nil
}

// isPermanent reports whether another attempt would get the same error.
func isPermanent(err error) bool {
	status := minio.ToErrorResponse(err).StatusCode
	return errors.Is(err, errReplaced) || status/100 == 4 && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests
}

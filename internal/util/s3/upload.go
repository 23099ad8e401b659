package s3

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5" //nolint:gosec // Content-MD5 is the checksum that all stores verify
	"encoding/base64"
	"io"

	"github.com/minio/minio-go/v7"
)

// partBytes is how much of an upload is in memory. S3 allows 10,000 parts: 78 GiB.
const partBytes = 8 << 20

// Save uploads what write writes, as it is written, under the given name below l.
// The object appears only if write returns nil. When ctx ends, Save does not wait for
// the upload to be aborted, which takes minutes if the store does not respond.
func (l *Location) Save(ctx context.Context, name string, write func(io.Writer) error) error {
	u := &upload{ctx: ctx, client: l.client, bucket: l.bucket, key: l.key(name)}
	err := write(u)
	if err = cmp.Or(u.err, err); err == nil {
		err = u.request(u.finish)
	}
	if err != nil && u.id != "" {
		aborted := make(chan struct{})
		go func() {
			defer close(aborted)
			ctx, cancel := withRequestTimeout(context.WithoutCancel(ctx))
			defer cancel()
			_ = l.client.AbortMultipartUpload(ctx, u.bucket, u.key, u.id) // RemoveUnfinished tries again
		}()
		select {
		case <-aborted:
		case <-ctx.Done():
		}
	}
	return l.wrap("upload to", err)
}

// upload sends an object in one request, or in parts if it is longer than partBytes. Each request
// has a known length and an MD5. minio-go's PutObject cannot do that for a stream to Google Cloud
// Storage, where it uses no parts. Not every store reads signed chunks, so only the MD5 is signed.
type upload struct {
	ctx         context.Context
	client      minio.Core
	bucket, key string

	pending []byte // at most partBytes
	id      string // of the multipart upload, once it has begun
	parts   []minio.CompletePart
	err     error // of the part that failed
}

func (u *upload) Write(p []byte) (written int, err error) {
	for written < len(p) && u.err == nil {
		if len(u.pending) == partBytes {
			u.err = u.request(u.sendPart)
			continue
		}
		n := min(len(p)-written, partBytes-len(u.pending))
		u.pending = append(u.pending, p[written:written+n]...)
		written += n
	}
	return written, u.err
}

// request runs send with a time-out.
func (u *upload) request(send func(context.Context) error) error {
	ctx, cancel := withRequestTimeout(u.ctx)
	defer cancel()
	if err := send(ctx); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

func (u *upload) checksum() string {
	sum := md5.Sum(u.pending) //nolint:gosec // see the import
	return base64.StdEncoding.EncodeToString(sum[:])
}

func (u *upload) sendPart(ctx context.Context) (err error) {
	if u.id == "" {
		if u.id, err = u.client.NewMultipartUpload(ctx, u.bucket, u.key, minio.PutObjectOptions{}); err != nil {
			return err
		}
	}
	number := len(u.parts) + 1
	part, err := u.client.PutObjectPart(ctx, u.bucket, u.key, u.id, number, bytes.NewReader(u.pending), int64(len(u.pending)),
		minio.PutObjectPartOptions{Md5Base64: u.checksum(), DisableContentSha256: true})
	if err != nil {
		return err
	}
	// A new buffer, since the transport may still read the old one for an attempt that failed.
	u.parts, u.pending = append(u.parts, minio.CompletePart{PartNumber: number, ETag: part.ETag}), make([]byte, 0, partBytes)
	return nil
}

func (u *upload) finish(ctx context.Context) error {
	if u.id == "" {
		_, err := u.client.PutObject(ctx, u.bucket, u.key, bytes.NewReader(u.pending), int64(len(u.pending)), u.checksum(), "",
			minio.PutObjectOptions{DisableContentSha256: true})
		return err
	}
	if err := u.sendPart(ctx); err != nil {
		return err
	}
	_, err := u.client.CompleteMultipartUpload(ctx, u.bucket, u.key, u.id, u.parts, minio.PutObjectOptions{})
	return err
}

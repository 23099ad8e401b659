package archive

import (
	"bytes"
	"context"
	"io"
	"time"
)

// An upload of less than smallFileBytes is repeated if it has no response after hedgeAfter.
const (
	smallFileBytes = 256 << 10
	hedgeAfter     = 2 * time.Second
)

// save stores a base or a piece.
func (w *Writer) save(ctx context.Context, n Name, content io.Reader) error {
	if w.cfg.Directory {
		return w.upload(ctx, n, content)
	}
	head, err := io.ReadAll(io.LimitReader(content, smallFileBytes))
	if err != nil {
		return err
	}
	if len(head) < smallFileBytes {
		return w.uploadHedged(ctx, n, head)
	}
	return w.upload(ctx, n, io.MultiReader(bytes.NewReader(head), content))
}

// uploadHedged sends a file again after each pause, which doubles, until an upload succeeds or all have failed.
// The earlier uploads go on, because they may be slow instead of lost. The first pause is at least twice the time
// of the last upload, so a bucket that is always slow does not get each file twice.
func (w *Writer) uploadHedged(ctx context.Context, n Name, content []byte) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results, returned := make(chan error), make(chan struct{})
	defer close(returned)
	send := func() {
		began := time.Now()
		err := w.upload(ctx, n, bytes.NewReader(content))
		if err == nil {
			w.lastUpload.Store(int64(time.Since(began)))
		}
		select {
		case results <- err:
		case <-returned:
		}
	}
	pause := max(hedgeAfter, 2*time.Duration(w.lastUpload.Load()))
	go send()
	for running := 1; ; {
		select {
		case err := <-results:
			if running--; err == nil || running == 0 {
				return err
			}
		case <-time.After(pause):
			running, pause = running+1, 2*pause
			go send()
		}
	}
}

func (w *Writer) upload(ctx context.Context, n Name, content io.Reader) error {
	var size int64
	err := w.cfg.Target.Save(ctx, n.String(), func(file io.Writer) error {
		return w.cfg.Recipients.Encrypt(file, func(plain io.Writer) (err error) {
			size, err = io.Copy(plain, content)
			return err
		})
	})
	if err == nil {
		w.earnListing(size)
	}
	return err
}

// Package pipe turns a function that writes into a reader.
package pipe

import "io"

// Reader has what a function writes on a goroutine of its own, and then its error or io.EOF.
type Reader struct {
	pipe *io.PipeReader
	done chan struct{}
}

// From starts write. The caller must close the Reader.
func From(write func(io.Writer) error) *Reader {
	r, w := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		w.CloseWithError(write(w))
	}()
	return &Reader{r, done}
}

func (r *Reader) Read(p []byte) (int, error) { return r.pipe.Read(p) }

// Close makes further writes fail, and waits until the function has returned.
func (r *Reader) Close() {
	_ = r.pipe.Close() // never fails
	<-r.done
}

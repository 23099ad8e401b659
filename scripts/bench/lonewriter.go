package main

import (
	"context"
	"time"
)

// loneWriter is a caller that overwrites random keys in either API.
type loneWriter struct {
	v2      clients
	v3      channels
	callers []*caller
	put     operation
}

// dialLoneWriter returns a writer that begins a put in every interval. etcd 3.7 has no v2 API, so it always gets v3's puts.
func (t *target) dialLoneWriter(ctx context.Context, api string, interval time.Duration, u turn) (w loneWriter, err error) {
	if w.v3, err = dialV3(t.addrs(), 1); err != nil {
		return w, err
	}
	w.callers, w.put = w.v3.callers(1, u.parameters, u.round), putV3(v3Keys)
	w.callers[0].interval = interval
	if api != "v2" || t.product.name == etcdName {
		return w, nil
	}
	if w.v2, err = dialAll(ctx, t.addrs(), 1); err != nil {
		w.v3.close()
		return w, err
	}
	w.v2.prepare([]requestTemplate{put(keyPath)}, u.valueSize, u.randomKeys)
	w.put = func(context.Context, *caller) error {
		r, _ := w.v2[0].next()
		_, err := w.v2[0].call(r)
		return err
	}
	return w, nil
}

func (w loneWriter) run(ctx context.Context, until time.Time) (*histogram, error) {
	return repeat(ctx, w.callers, w.put, until)
}

func (w loneWriter) once(ctx context.Context) error { return w.put(ctx, w.callers[0]) }

func (w loneWriter) close() {
	w.v2.close()
	w.v3.close()
}

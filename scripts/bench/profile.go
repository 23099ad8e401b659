package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
)

// profile records the CPU profile of each member for the whole seconds of a round, if u asks for it.
func (c *cluster) profile(ctx context.Context, u turn) (err error) {
	if u.profile == "" {
		return nil
	}
	if c.Members[0].Seam == "" {
		return fmt.Errorf("--profiles: %s was not built with -tags torture", c.product.binary)
	}
	errs := make(chan error)
	for _, m := range c.Members {
		url := fmt.Sprintf("%s/profile?seconds=%d", m.Seam, max(1, int(u.duration.Seconds())))
		go func() { errs <- download(ctx, url, u.profile+"."+m.Name+".pprof") }()
	}
	for range c.Members {
		err = errors.Join(err, <-errs)
	}
	return err
}

func download(ctx context.Context, url, path string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s: %s", url, resp.Status, body)
	}
	return os.WriteFile(path, body, 0o644)
}

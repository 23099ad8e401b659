package loadtest

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/witan-kv/witan/cmd/witanctl/internal/cli"
)

const (
	pairSize     = 1024 // half for the key, half for the value
	memoryMetric = "process_resident_memory_bytes"
)

func datascaleCommand(app *cli.App) *cobra.Command {
	t := &trial{app: app}
	cmd := &cobra.Command{
		Use:   "datascale",
		Short: "Measure the memory that a member needs for a number of keys",
		Long: `Write 10,000, 100,000, 1,000,000 or 3,000,000 keys, depending on --load. Each key
and its value total 1 KiB. Then print how much the memory usage of the first
endpoint has grown, and remove the keys.`,
		Example: "  witanctl check datascale --load m",
	}
	t.bind(cmd, t.datascale)
	return cmd
}

func (t *trial) datascale(ctx context.Context) (verdict, error) {
	before, err := t.memory(ctx)
	if err != nil {
		return verdict{}, err
	}
	err = t.app.Printf("Start data scale check for work load [%d key-value pairs, %d bytes per key-value, %d concurrent clients].\n", t.keys, pairSize, t.clients)
	if err != nil {
		return verdict{}, err
	}
	v := t.write(ctx, pairSize/2, pairSize/2, func(yield func(string) bool) {
		for n := range t.keys {
			if !yield(fmt.Sprintf("%d of %d keys", n, t.keys)) {
				return
			}
		}
	}).verdict()
	if v.failed || ctx.Err() != nil {
		return v, nil
	}
	after, err := t.memory(ctx)
	v.add(true, "PASS: Approximate system memory used : %.2f MB.", (after-before)/(1<<20))
	return v, err
}

// memory returns the resident bytes of the first endpoint.
func (t *trial) memory(ctx context.Context) (float64, error) {
	endpoint := t.dialer.Endpoints[0]
	response, err := t.dialer.Probe(ctx, endpoint, "/metrics")
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(response.Body)) {
		if value, ok := strings.CutPrefix(line, memoryMetric+" "); ok {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, fmt.Errorf("the metrics of %s (status %d) have no %s", endpoint, response.Status, memoryMetric)
}

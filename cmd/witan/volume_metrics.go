package main

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/witan-kv/witan/cmd/witan/internal/config"
)

// volumeUnused returns the metric from which doctor learns that this member's data is not on its volume.
// Metrics may be public, so they name the paths only while there is something to repair.
func volumeUnused(c *config.Config) prometheus.Collector {
	gauge := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "witan_volume_unused", Help: "Whether the data directory disappears with the container, although a volume is mounted.",
	}, []string{"volume", "data_dir"})
	if volume := c.UnusedVolume(); volume != "" {
		gauge.WithLabelValues(strings.ToValidUTF8(volume, "?"), strings.ToValidUTF8(c.AbsDataDir(), "?")).Set(1)
	} else {
		gauge.WithLabelValues("", "").Set(0)
	}
	return gauge
}

package observe

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"

	"github.com/witan-kv/witan/internal/util/settinglog"
)

// maxSetting bounds OTEL_BSP_*. The SDK allocates the queue and the batch at once.
const maxSetting = 1 << 24

// warnOfVariable logs an OTEL_* variable that is wrong. Platforms set those for all their
// processes, so none may keep a member from starting.
func warnOfVariable(log zerolog.Logger, err error) {
	settinglog.Of(log).Warn().Err(err).Msg("an OpenTelemetry setting is not understood and is skipped")
}

// newResource describes the process. The variables win over c.
func newResource(c TracingConfig) *resource.Resource {
	for item := range strings.SplitSeq(os.Getenv("OTEL_RESOURCE_ATTRIBUTES"), ",") {
		if strings.TrimSpace(item) != "" && !strings.Contains(item, "=") {
			warnOfVariable(c.Logger, fmt.Errorf("OTEL_RESOURCE_ATTRIBUTES: %q is not NAME=VALUE", item))
		}
	}
	process, _ := resource.New(context.Background(), resource.WithAttributes( // it leaves out the items above, and empty ones
		attribute.String("service.name", "witan"),
		attribute.String("service.version", c.Version),
		attribute.String("service.instance.id", c.Instance),
	), resource.WithFromEnv())
	return process
}

// batchOptions replaces with their defaults the values of OTEL_BSP_* that the SDK would ignore in
// silence, or with which it would panic or spin.
func batchOptions(log zerolog.Logger) (options []sdk.BatchSpanProcessorOption) {
	for name, fallback := range map[string]sdk.BatchSpanProcessorOption{
		"OTEL_BSP_MAX_QUEUE_SIZE": func(o *sdk.BatchSpanProcessorOptions) {
			o.MaxQueueSize, o.MaxExportBatchSize = sdk.DefaultMaxQueueSize, sdk.DefaultMaxExportBatchSize
		},
		"OTEL_BSP_MAX_EXPORT_BATCH_SIZE": sdk.WithMaxExportBatchSize(sdk.DefaultMaxExportBatchSize),
		"OTEL_BSP_SCHEDULE_DELAY":        sdk.WithBatchTimeout(sdk.DefaultScheduleDelay * time.Millisecond),
	} {
		text := os.Getenv(name)
		if n, err := strconv.Atoi(text); text != "" && (err != nil || n < 1 || n > maxSetting) {
			warnOfVariable(log, fmt.Errorf("%s: %q is not a number from 1 to %d", name, text, maxSetting))
			options = append(options, fallback)
		}
	}
	return options
}

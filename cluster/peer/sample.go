package peer

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/witan-kv/witan/internal/sampling"
)

// samplePath is where a member samples its clients' requests for another. It works like reportPath: the
// response names users and keys, and only a member that has proved its data directory gets it.
const samplePath = "/sample"

// FetchSample returns what Info.Sample of another member returns. The errors are those of FetchReport.
func (t *Transport) FetchSample(ctx context.Context, member uint64, d time.Duration) (*sampling.Sample, error) {
	text, err := t.fetch(ctx, member, samplePath+"?duration="+d.String(), t.admit)
	if err != nil {
		return nil, err
	}
	sample := new(sampling.Sample)
	return sample, json.Unmarshal(text, sample)
}

// responseTimeout returns how long another member may take to respond to a request.
func responseTimeout(request string) time.Duration {
	if strings.HasPrefix(request, samplePath) {
		return sampling.MaxDuration + dialTimeout
	}
	return dialTimeout
}

func serveSample(t *Transport, take sampling.Sampler) http.HandlerFunc {
	return serveMembers(t, t.admit, func(r *http.Request, _ uint64) (text []byte) {
		d, err := time.ParseDuration(r.URL.Query().Get("duration"))
		if take == nil || err != nil {
			return nil
		}
		if sample := take(r.Context(), min(d, sampling.MaxDuration)); sample != nil {
			text, _ = json.Marshal(sample) // strings and finite numbers cannot fail
		}
		return text
	})
}

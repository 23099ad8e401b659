package peer

import (
	"context"
	"net/http"
	"time"

	"github.com/witan-kv/witan/cluster/archive"
)

// ReadClock reads the clock of the member at a peer URL, to about half a second. It uses the Date
// header, which every release sends.
func (d Dialer) ReadClock(ctx context.Context, peerURL string) (archive.ClockReading, error) {
	resp, err := d.getMembers(ctx, peerURL)
	if err != nil {
		return archive.ClockReading{}, err
	}
	defer resp.Body.Close()
	second, err := http.ParseTime(resp.Header.Get("Date"))
	return archive.ClockReading{Shown: second.Add(time.Second / 2), At: time.Now()}, err
}

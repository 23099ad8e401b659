package workload

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/witan-kv/witan/scripts/internal/procs"
	"github.com/witan-kv/witan/scripts/internal/secure"
)

const (
	bulkDirs   = 8
	bulkPerDir = 12
)

var errMissing = errors.New("key not found")

// Bulk is a set of large values that make the members create files of all kinds. Its keys are
// hidden from listings and watches, and its writes are not in the history. It is not safe for
// concurrent use.
type Bulk struct {
	sums map[string]string // SHA-256 of the value, by key
}

// NewBulk returns an empty Bulk.
func NewBulk() *Bulk { return &Bulk{sums: map[string]string{}} }

// Len returns the number of keys that Verify reads.
func (b *Bulk) Len() int { return len(b.sums) }

// WriteBulk writes values that Badger keeps in its tables, and in each directory one that goes to the
// value log.
func (d *Driver) WriteBulk(ctx context.Context) (*Bulk, error) {
	b := NewBulk()
	for dir := range bulkDirs {
		for n := range bulkPerDir {
			size := 3 << 10
			if n == 0 {
				size = 1 << 20
			}
			key := fmt.Sprintf("/_bulk%d/%d", dir, n)
			value := strings.Repeat(fmt.Sprintf("%x ", sha256.Sum256([]byte(key))), size/65+1)[:size]
			if err := b.Set(ctx, d.ClientURLs()[0], key, value); err != nil {
				return nil, err
			}
		}
	}
	return b, nil
}

// Set writes a hidden key through the member with the given URL. After an error the key is no
// longer verified, because the write may have taken effect.
func (b *Bulk) Set(ctx context.Context, member, key, value string) error {
	delete(b.sums, key)
	form := url.Values{"value": {value}}.Encode()
	req, err := http.NewRequestWithContext(ctx, http.MethodPut, member+"/v2/keys"+key, strings.NewReader(form))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if _, err := fetch(req); err != nil {
		return fmt.Errorf("write bulk: %w", err)
	}
	b.sums[key] = fmt.Sprintf("%x", sha256.Sum256([]byte(value)))
	return nil
}

// Verify reads every key from the local replica of m. It describes the keys that are missing or
// changed in wrong, and the requests that failed in unread.
func (b *Bulk) Verify(ctx context.Context, m *procs.Member) (wrong, unread []string, err error) {
	for key, sum := range b.sums {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, m.Client+"/v2/keys"+key, nil)
		if err != nil {
			return nil, nil, err
		}
		text, err := fetch(req)
		if ctx.Err() != nil {
			return nil, nil, ctx.Err()
		}
		if errors.Is(err, errMissing) {
			wrong = append(wrong, fmt.Sprintf("%s: %v", key, err))
			continue
		}
		if err != nil {
			unread = append(unread, fmt.Sprintf("%s: %v", key, err))
			continue
		}
		var answer struct {
			Node struct {
				Value string `json:"value"`
			} `json:"node"`
		}
		if err := json.Unmarshal(text, &answer); err != nil || fmt.Sprintf("%x", sha256.Sum256([]byte(answer.Node.Value))) != sum {
			wrong = append(wrong, key+" is not what was written")
		}
	}
	return wrong, unread, nil
}

func fetch(req *http.Request) ([]byte, error) {
	resp, err := secure.HTTPClient().Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode == http.StatusNotFound {
		return nil, errMissing
	}
	if err == nil && resp.StatusCode > http.StatusCreated {
		err = fmt.Errorf("%s: %.200s", resp.Status, text)
	}
	return text, err
}

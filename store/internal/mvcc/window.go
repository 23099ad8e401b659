package mvcc

import (
	"slices"
	"sort"
	"sync"
)

// window is a range of indexes whose end no pack crosses.
type window struct {
	from, to uint64
	packed   bool // a version in the range may be inside of a newer entry
}

// windowCache holds windows, or their upper parts, that were read. Finding one on disk costs several times
// as much as the lookup that needs it. The windows of a finished flush never change.
type windowCache struct {
	mu      sync.Mutex
	windows []window // ascending and disjoint
}

const (
	maxWindows    = 1 << 14 // in the cache, which is emptied beyond that
	segmentsAhead = 32      // that are read for further windows: a store that is seldom written has one for each event
)

// search returns the position of the first window that ends at or after index. The caller holds mu.
func (c *windowCache) search(index uint64) int {
	return sort.Search(len(c.windows), func(i int) bool { return c.windows[i].to >= index })
}

func (c *windowCache) get(index uint64) (window, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := c.search(index); i < len(c.windows) && c.windows[i].from <= index {
		return c.windows[i], true
	}
	return window{}, false
}

// add replaces the windows that end within a run of consecutive ones by that run.
func (c *windowCache) add(run []window) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.windows)+len(run) > maxWindows {
		c.windows = nil
	}
	c.windows = slices.Replace(c.windows, c.search(run[0].from), c.search(run[len(run)-1].to+1), run...)
}

// windowAt returns a part of a window, at least from index to its end. Above the last window the result
// covers only index. The flushes up to the index flushed must have finished.
func (d *DB) windowAt(index, flushed uint64) window {
	if w, ok := d.windows.get(index); ok {
		return w
	}
	c := d.segments(index)
	defer c.close()
	var run []window
	for from, read := index, 0; c.next() && (len(run) == 0 || read < segmentsAhead && c.end <= flushed); read++ {
		if meta := c.it.Item().UserMeta(); meta == metaWindowEnd || meta == metaUnpacked {
			run, from = append(run, window{from: from, to: c.end, packed: meta == metaWindowEnd}), c.end+1
		}
	}
	if len(run) == 0 {
		return window{from: index, to: index}
	}
	if d.Guard.ReadErr() == nil { // a damaged block hides its segments
		d.windows.add(run)
	}
	return run[0]
}

package admission

import "runtime/metrics"

// MemorySample is a measurement of the process.
type MemorySample struct {
	Cycle uint64 // the number of garbage collections so far
	Bytes int    // what the last one could not free
}

// ReadRuntime measures the live heap, the stacks and the runtime's own structures. The resident size would also count
// garbage, which fills the heap up to its limit on any busy member.
func ReadRuntime() MemorySample {
	values := []metrics.Sample{
		{Name: "/gc/cycles/total:gc-cycles"},
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/stacks:bytes"},
		{Name: "/memory/classes/metadata/mspan/inuse:bytes"},
		{Name: "/memory/classes/metadata/other:bytes"},
		{Name: "/memory/classes/other:bytes"},
	}
	metrics.Read(values)
	s := MemorySample{Cycle: values[0].Value.Uint64()}
	for _, v := range values[1:] {
		s.Bytes += int(v.Value.Uint64())
	}
	s.Bytes += int(values[1].Value.Uint64() / 16) // an allowance for the gaps between live objects
	return s
}

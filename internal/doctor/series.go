package doctor

import (
	"regexp"
	"strconv"
	"strings"
)

var labelPair = regexp.MustCompile(`(\w+)="((?:[^"\\]|\\.)*)"`)

// series is a line of /metrics that has labels.
type series struct {
	key    string // the labels as text
	labels map[string]string
	value  float64
}

// seriesOf returns the series of one metric.
func seriesOf(metrics, name string) (all []series) {
	unescape := strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\n`, "\n")
	for line := range strings.SplitSeq(metrics, "\n") {
		rest, ok := strings.CutPrefix(line, name+"{")
		end := strings.LastIndex(rest, "} ")
		if !ok || end < 0 {
			continue
		}
		s := series{key: rest[:end], labels: map[string]string{}}
		for _, pair := range labelPair.FindAllStringSubmatch(s.key, -1) {
			s.labels[pair[1]] = unescape.Replace(pair[2])
		}
		var err error
		if s.value, err = strconv.ParseFloat(rest[end+2:], 64); err == nil {
			all = append(all, s)
		}
	}
	return all
}

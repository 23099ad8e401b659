package doctor

import (
	"fmt"

	"github.com/witan-kv/witan/internal/datafiles"
	"github.com/witan-kv/witan/internal/util/shell"
)

// checkVolume finds a member whose data disappears with its container, although the operator has mounted a volume.
func (f *Findings) checkVolume(m *Member) {
	for _, s := range seriesOf(m.metricsText, "witan_volume_unused") {
		if s.value == 0 {
			continue
		}
		dir := shell.Printable(s.labels["data_dir"])
		volume := shell.Printable(s.labels["volume"])
		severity := Warning // the volume may have another purpose, and the member may be disposable
		if datafiles.IsDataVolume(s.labels["volume"]) {
			severity = Problem
		}
		f.add(severity, fmt.Sprintf("%s stores its data in %s, which is not on its volume at %s", m.label(), dir, volume),
			"The data is lost when the container is removed. To keep it, make a backup now, and then move the data to the volume: "+
				`see "Data in an unexpected directory" in docs/troubleshooting.md.`)
	}
}

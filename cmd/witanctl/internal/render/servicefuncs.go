package render

import (
	"path"
	"strings"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/openapi/client"
)

// service returns the instances of a service that have all the tags, in the order of their keys. A
// name that begins with a slash is the directory itself. Entries that are not understood or have no
// host are left out, so that one of them cannot keep a load balancer's file from being updated.
func (s keySet) service(name string, tags ...string) []service.Instance {
	if !strings.HasPrefix(name, "/") {
		name = path.Join(service.Dir, name)
	}
	prefix := strings.TrimSuffix(client.CleanKey(name), "/") + "/"
	instances := []service.Instance{}
	for _, p := range s.withPrefix(prefix) {
		id := p.Key[len(prefix):]
		if in, err := service.Parse(id, p.Value); err == nil && !strings.Contains(id, "/") && in.Host != "" && in.HasTags(tags...) {
			instances = append(instances, in)
		}
	}
	return instances
}

package render

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/witan-kv/witan/internal/service"
	"github.com/witan-kv/witan/openapi/client"
)

// service returns the instances of a service that have all the tags, in the order of their keys. A
// name that begins with a slash is a directory below the prefix. Entries that are not understood or have no
// host are left out, so that one of them cannot keep a load balancer's file from being updated.
func (s keySet) service(name string, tags ...string) (_ []service.Instance, err error) {
	if !strings.HasPrefix(name, "/") {
		if err := s.scope.checkServiceName(name); err != nil {
			return nil, err
		}
		name = path.Join(service.Dir, name)
	}
	if err := s.scope.checkDir(name); err != nil {
		return nil, err
	}
	dir := strings.TrimSuffix(client.CleanKey(name), "/")
	var all []service.Instance
	for _, p := range s.withPrefix(dir + "/") {
		id := p.Key[len(dir)+1:]
		if in, err := service.Parse(id, p.Value); err == nil && !strings.Contains(id, "/") {
			all = append(all, in)
		}
	}
	if s.published != nil {
		all, err = s.published.instances(dir, all)
	}
	instances := []service.Instance{}
	for _, in := range all {
		if in.Host != "" && in.HasTags(tags...) {
			instances = append(instances, in)
		}
	}
	return instances, err
}

// pools has the last result of service that was not empty, by its arguments.
type pools map[string][]service.Instance

// serviceOrLast is service, but while that is empty, it returns the last instances that this process has seen. A load
// balancer then keeps the pool of a service whose registrations have lapsed, and still gets the changes of other services.
func (s keySet) serviceOrLast(name string, tags ...string) ([]service.Instance, error) {
	instances, err := s.service(name, tags...)
	if err != nil {
		return nil, err
	}
	arguments := fmt.Sprintf("%q %q", name, tags)
	if len(instances) > 0 {
		s.lastPools[arguments] = instances
	}
	return s.lastPools[arguments], nil
}

// services returns the sorted names for which service returns an instance. Like a host, such a name has no character
// that means something in a configuration file.
func (s keySet) services(tags ...string) ([]string, error) {
	candidates := s.children(service.Dir, true)
	if s.published != nil {
		listed, err := s.published.names()
		if err != nil {
			return nil, err
		}
		candidates = append(candidates, listed...)
	}
	slices.Sort(candidates)
	names := []string{}
	for _, name := range slices.Compact(candidates) {
		if service.CheckName(name) != nil || !service.IsDomain(name) {
			continue
		}
		instances, err := s.service(name, tags...)
		if err != nil {
			return nil, err
		}
		if len(instances) > 0 {
			names = append(names, name)
		}
	}
	return names, nil
}

// publishedFuncs add the services of both APIs to a template's own keys.
type publishedFuncs struct {
	instances func(dir string, own []service.Instance) ([]service.Instance, error)
	names     func() ([]string, error)
}

package render

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"text/template"
)

// dnsFuncs returns the template functions that ask DNS. They sort their
// results, so that the order of a response causes no reload.
func dnsFuncs(ctx context.Context) template.FuncMap {
	lookupIP := func(wanted func(net.IP) bool) func(string) ([]string, error) {
		return func(host string) (addresses []string, _ error) {
			ips, err := net.DefaultResolver.LookupIP(ctx, "ip", host)
			for _, ip := range ips {
				if wanted(ip) {
					addresses = append(addresses, ip.String())
				}
			}
			slices.Sort(addresses)
			return addresses, unlessNotFound(err)
		}
	}
	return template.FuncMap{
		"lookupIP":   lookupIP(func(net.IP) bool { return true }),
		"lookupIPV4": lookupIP(func(ip net.IP) bool { return ip.To4() != nil }),
		"lookupIPV6": lookupIP(func(ip net.IP) bool { return ip.To4() == nil }),
		"lookupSRV": func(service, proto, name string) ([]*net.SRV, error) {
			_, records, err := net.DefaultResolver.LookupSRV(ctx, service, proto, name)
			slices.SortFunc(records, func(a, b *net.SRV) int {
				return cmp.Or(cmp.Compare(a.Target, b.Target), cmp.Compare(a.Port, b.Port))
			})
			return records, unlessNotFound(err)
		},
	}
}

// unlessNotFound makes an unknown name an empty list. Other failures stay
// errors, so that an outage of DNS does not empty a list of servers.
func unlessNotFound(err error) error {
	if e, ok := errors.AsType[*net.DNSError](err); ok && e.IsNotFound {
		return nil
	}
	return err
}

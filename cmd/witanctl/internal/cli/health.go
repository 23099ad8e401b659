package cli

import "fmt"

// EndpointHealth is what endpoint health says about one endpoint, through either API.
type EndpointHealth struct {
	Endpoint string `json:"endpoint"`
	Health   bool   `json:"health"`
	Took     string `json:"took"`
	Error    string `json:"error,omitempty"`
}

// PrintHealth writes etcdctl's line, for an unhealthy endpoint to standard error.
func (a *App) PrintHealth(h EndpointHealth) {
	if h.Health {
		fmt.Fprintf(a.Stdout, "%s is healthy: successfully committed proposal: took = %s\n", a.Name(h.Endpoint), h.Took)
	} else {
		a.Warnf("%s is unhealthy: failed to commit proposal: %s", h.Endpoint, h.Error)
	}
}

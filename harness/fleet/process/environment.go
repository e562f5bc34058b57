package process

import (
	"slices"
	"strings"
)

var proxyVariables = []string{"http_proxy", "https_proxy", "all_proxy", "grpc_proxy"}

// WithoutProxies returns a copy of an environment without the variables that name a proxy. Nodes and their clients get
// such an environment: a proxy cannot reach a run's private network, would bypass its faults, and may repeat requests.
func WithoutProxies(env []string) []string {
	return slices.DeleteFunc(slices.Clone(env), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return slices.Contains(proxyVariables, strings.ToLower(name))
	})
}

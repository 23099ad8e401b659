// Command kubeschema lints and renders a chart with Helm's library, much as `helm template` does.
// It prints the manifests on standard output, and the notes on standard error.
//
//	kubeschema [--namespace NAME] [-f FILE]... [--set KEY=VALUE]... [--is-upgrade] RELEASE CHART
//
// Its tests (`make manifests`) check deployments/helm/witan against the types of k8s.io/api, and
// generate deployments/kubernetes from it. It is a module of its own, so that witan depends on
// neither Helm nor Kubernetes. scripts/tests/deploytest runs the pods.
package main

// Package kubeschema checks deployments/kubernetes against the types of
// k8s.io/api (`make manifests`). It is a module of its own, so that witan does
// not depend on Kubernetes. scripts/deploytest runs the pods.
package kubeschema

// Package controlplane runs Kubernetes' API server on three members that are set up as kubeadm does it. Its clients
// write, list and watch while the leader is killed, while each member restarts, and after etcd has taken the members' place.
//
// There are two servers, which share the checks in workload_test.go and reflector_test.go:
//
//   - make controlplane runs the small server in apiserver, which needs only Go.
//   - make kube-apiserver runs the tests named TestKube…, with the real kube-apiserver, kube-controller-manager,
//     kube-scheduler, kubectl and Helm. make bench-kube measures the store under them.
//
// make kubeadm needs neither. It runs the manifests that kubeadm writes, from the image.
//
// The package speaks HTTP and JSON, and imports nothing of Kubernetes, so that CI can lint it.
package controlplane

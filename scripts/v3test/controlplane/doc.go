// Package controlplane runs a Kubernetes API server on three members that are set up as kubeadm does it. Its clients write,
// list and watch while the leader is killed, while each member restarts, and after etcd has taken the members' place.
//
// It speaks HTTP and JSON to the program in apiserver, and imports nothing of Kubernetes, so that CI can lint it.
package controlplane

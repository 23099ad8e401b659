package controlplane

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/witan-kv/witan/scripts/tests/v3test/internal/servers"
)

// This file plays the part of the kubelets and of a volume provisioner. It runs no container: it only reports to the
// API server what they would report.

const (
	// crashingTag marks an image whose pods never become ready.
	crashingTag = "crashing"

	nodeLeases    = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
	nodeHeartbeat = 10 * time.Second // the kubelet's default
)

// kubeObject has the fields of nodes, pods and volume claims that the tests read.
type kubeObject struct {
	Metadata struct {
		Name, Namespace, UID string
		DeletionTimestamp    string
	}
	Spec struct {
		NodeName, RestartPolicy string
		Containers              []struct{ Image string }

		StorageClassName string
		AccessModes      []string
		Resources        struct{ Requests fields }
	}
	Status struct {
		Phase      string
		Conditions []struct{ Type, Status string }
	}
}

// readiness returns the status of the condition Ready, or "" if there is none.
func (o kubeObject) readiness() string {
	for _, c := range o.Status.Conditions {
		if c.Type == "Ready" {
			return c.Status
		}
	}
	return ""
}

// startNodes registers nodes, and acts for them until the test ends.
func startNodes(t *testing.T, s *apiServer, count int) {
	t.Helper()
	ctx := t.Context()
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for i := range count {
		name := fmt.Sprint("node-", i)
		servers.Eventually(t, func() error { return registerNode(ctx, s, name) })
		running.Go(func() {
			pause(ctx, nodeHeartbeat*time.Duration(i)/time.Duration(count)) // real nodes are not in step
			repeat(ctx, nodeHeartbeat, func() error { return renewNodeLease(ctx, s, name) })
		})
	}
	for path, act := range map[string]func(context.Context, *apiServer, kubeObject) error{
		"/api/v1/nodes": reviveNode, "/api/v1/pods": runPod, "/api/v1/persistentvolumeclaims": provision,
	} {
		// After any error, a new watch begins with all objects, so nothing is left undone.
		running.Go(func() {
			repeat(ctx, time.Second, func() error {
				return s.follow(ctx, path, func(o kubeObject, deleted bool) error {
					if deleted {
						return nil
					}
					return ignoreOutdated(act(ctx, s, o))
				})
			})
		})
	}
}

// repeat calls action at intervals until ctx ends. Errors are expected while the store fails. If they last, the test
// fails because it waits for a pod or a node in vain.
func repeat(ctx context.Context, interval time.Duration, action func() error) {
	for ctx.Err() == nil {
		_ = action()
		pause(ctx, interval)
	}
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// ignoreOutdated drops the errors which mean that the object was deleted or replaced meanwhile.
func ignoreOutdated(err error) error {
	if hasCode(err, http.StatusNotFound) || hasCode(err, http.StatusConflict) {
		return nil
	}
	return err
}

// follow calls handle for all objects at a path, and then for each change. It always returns an error.
func (s *apiServer) follow(ctx context.Context, path string, handle func(o kubeObject, deleted bool) error) error {
	body, err := open(ctx, s.client, http.MethodGet, s.url+path+"?watch=true", nil)
	if err != nil {
		return err
	}
	defer body.Close()
	for events := json.NewDecoder(body); ; {
		var event struct {
			Type   string
			Object kubeObject
		}
		// An ERROR event ends the loop here too, because its status is a string.
		if err := events.Decode(&event); err != nil {
			return err
		}
		if err := handle(event.Object, event.Type == "DELETED"); err != nil {
			return err
		}
	}
}

func registerNode(ctx context.Context, s *apiServer, name string) error {
	capacity := fields{"cpu": "64", "memory": "256Gi", "pods": "110"}
	err := s.create(ctx, "/api/v1/nodes", fields{
		"metadata": fields{"name": name, "labels": fields{"kubernetes.io/hostname": name}},
		"status":   fields{"capacity": capacity, "allocatable": capacity, "conditions": readyCondition("True")},
	})
	if err != nil {
		return err
	}
	return s.create(ctx, nodeLeases, fields{
		"metadata": fields{"name": name},
		"spec":     fields{"holderIdentity": name, "leaseDurationSeconds": 40, "renewTime": microTime()},
	})
}

func renewNodeLease(ctx context.Context, s *apiServer, name string) error {
	return s.send(ctx, http.MethodPatch, nodeLeases+"/"+name, fields{"spec": fields{"renewTime": microTime()}})
}

func microTime() string { return time.Now().UTC().Format("2006-01-02T15:04:05.000000Z") }

// reviveNode reports a node as ready again. The controller manager gives it up if it sees no renewal for 50 seconds.
func reviveNode(ctx context.Context, s *apiServer, node kubeObject) error {
	if node.readiness() == "True" {
		return nil
	}
	status := fields{"conditions": readyCondition("True")}
	return s.send(ctx, http.MethodPatch, "/api/v1/nodes/"+node.Metadata.Name+"/status", fields{"status": status})
}

func readyCondition(status string) []fields {
	now := time.Now().UTC().Format(time.RFC3339)
	return []fields{{"type": "Ready", "status": status, "lastTransitionTime": now}}
}

// runPod starts a pod that was scheduled, or completes its deletion. A pod that is not restarted succeeds at once.
func runPod(ctx context.Context, s *apiServer, pod kubeObject) error {
	if pod.Spec.NodeName == "" {
		return nil
	}
	path := "/api/v1/namespaces/" + pod.Metadata.Namespace + "/pods/" + pod.Metadata.Name
	samePod := fields{"uid": pod.Metadata.UID} // a StatefulSet reuses names
	if pod.Metadata.DeletionTimestamp != "" {
		return s.send(ctx, http.MethodDelete, path, fields{"gracePeriodSeconds": 0, "preconditions": samePod})
	}
	phase, ready := "Running", "True"
	switch {
	case pod.Spec.RestartPolicy == "Never":
		phase, ready = "Succeeded", "False"
	case strings.HasSuffix(pod.Spec.Containers[0].Image, ":"+crashingTag):
		ready = "False"
	}
	if pod.Status.Phase == phase && pod.readiness() == ready {
		return nil
	}
	return s.send(ctx, http.MethodPatch, path+"/status", fields{
		"metadata": samePod,
		"status":   fields{"phase": phase, "conditions": readyCondition(ready)},
	})
}

// provision creates a volume for a claim. The controller manager then binds them.
func provision(ctx context.Context, s *apiServer, claim kubeObject) error {
	if claim.Status.Phase != "Pending" {
		return nil
	}
	meta := claim.Metadata
	return s.create(ctx, "/api/v1/persistentvolumes", fields{
		"metadata": fields{"name": "pvc-" + meta.UID},
		"spec": fields{
			"claimRef": fields{"namespace": meta.Namespace, "name": meta.Name, "uid": meta.UID},
			"capacity": claim.Spec.Resources.Requests, "accessModes": claim.Spec.AccessModes,
			"storageClassName": claim.Spec.StorageClassName,
			"csi":              fields{"driver": "test.example.com", "volumeHandle": meta.UID},
		},
	})
}

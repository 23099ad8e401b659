package controlplane

import (
	"context"
	crand "crypto/rand"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	benchNodes    = 50
	benchReplicas = 3
	benchCore     = "/api/v1/namespaces/default/"
	benchApps     = "/apis/apps/v1/namespaces/default/deployments"
)

// benchLoad is the steady load of the benchmark, on the objects that fill has created.
type benchLoad struct {
	k           *kubernetes
	deployments int
	settings    int // ConfigMaps and Secrets
}

// fill creates a Deployment for each 100 objects, and then ConfigMaps and Secrets until the store has that many objects.
func (k *kubernetes) fill(objects int) *benchLoad {
	t := k.t
	l := &benchLoad{k: k, deployments: max(1, objects/100)}
	l.inParallel(l.deployments, l.createDeployment)
	k.await(func() error {
		var list struct {
			Items []struct{ Status struct{ ReadyReplicas int } }
		}
		if err := call(t.Context(), k.server.client, http.MethodGet, k.server.url+benchApps, nil, &list); err != nil {
			return err
		}
		for _, deployment := range list.Items {
			if deployment.Status.ReadyReplicas != benchReplicas {
				pause(t.Context(), time.Second) // the list is large
				return errors.New("a Deployment is not ready")
			}
		}
		return nil
	})
	stored := k.read("/registry/", clientv3.WithPrefix(), clientv3.WithCountOnly()).Count
	l.settings = max(1, objects-int(stored))
	l.inParallel(l.settings, l.createSetting)
	return l
}

func (l *benchLoad) inParallel(count int, create func(context.Context, int) error) {
	const callers = 32
	var running sync.WaitGroup
	errs := make([]error, callers)
	for caller := range callers {
		running.Go(func() {
			for i := caller; i < count && errs[caller] == nil; i += callers {
				errs[caller] = create(l.k.t.Context(), i)
			}
		})
	}
	running.Wait()
	check(l.k.t, errors.Join(errs...))
}

func (l *benchLoad) createDeployment(ctx context.Context, i int) error {
	name := fmt.Sprint("app-", i)
	labels := fields{"app": name}
	return l.k.server.create(ctx, benchApps, fields{
		"metadata": fields{"name": name},
		"spec": fields{
			"replicas": benchReplicas, "selector": fields{"matchLabels": labels},
			"template": fields{"metadata": fields{"labels": labels}, "spec": podSpec("app:1")},
		},
	})
}

func podSpec(image string) fields {
	return fields{"containers": []fields{{"name": "app", "image": image}}}
}

// setting returns where the object with a number is. One in four is a Secret.
func setting(i int) (collection, name string) {
	if i%4 == 0 {
		return benchCore + "secrets", fmt.Sprint("setting-", i)
	}
	return benchCore + "configmaps", fmt.Sprint("setting-", i)
}

// randomData returns 1,040 random characters. They are valid base64, as a Secret requires.
func randomData() fields {
	var text strings.Builder
	for range 40 {
		text.WriteString(crand.Text())
	}
	return fields{"value": text.String()}
}

func (l *benchLoad) createSetting(ctx context.Context, i int) error {
	collection, name := setting(i)
	return l.k.server.create(ctx, collection, fields{"metadata": fields{"name": name}, "data": randomData()})
}

func (l *benchLoad) updateSetting(ctx context.Context) error {
	collection, name := setting(rand.IntN(l.settings))
	return l.k.server.send(ctx, http.MethodPatch, collection+"/"+name, fields{"data": randomData()})
}

func (l *benchLoad) readSetting(ctx context.Context) error {
	collection, name := setting(rand.IntN(l.settings))
	_, err := l.k.server.get(ctx, collection+"/"+name)
	return err
}

func (l *benchLoad) listPods(ctx context.Context) error {
	_, err := l.k.server.get(ctx, fmt.Sprint(benchCore, "pods?labelSelector=app%3Dapp-", rand.IntN(l.deployments)))
	return err
}

// rollOut makes the controllers and the scheduler replace the pods of a Deployment.
func (l *benchLoad) rollOut(ctx context.Context) error {
	template := fields{"spec": podSpec("app:" + crand.Text())}
	path := fmt.Sprint(benchApps, "/app-", rand.IntN(l.deployments))
	return l.k.server.send(ctx, http.MethodPatch, path, fields{"spec": fields{"template": template}})
}

// start sends requests at random times, without waiting for responses, so that a slow store gets the same load.
// stop fails the test if a request has failed.
func (l *benchLoad) start() (stop func()) {
	t := l.k.t
	sending, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	for i, kind := range []struct {
		perSecond float64
		send      func(context.Context) error
	}{{40, l.updateSetting}, {40, l.readSetting}, {2, l.listPods}, {0.4, l.rollOut}} {
		running.Go(func() {
			gaps := rand.New(rand.NewPCG(uint64(i), 0)) // the same times in every round
			for next := time.Now(); sending.Err() == nil; pause(sending, time.Until(next)) {
				running.Go(func() {
					if err := kind.send(t.Context()); err != nil {
						t.Error(err)
					}
				})
				next = next.Add(time.Duration(gaps.ExpFloat64() / kind.perSecond * float64(time.Second)))
			}
		})
	}
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}

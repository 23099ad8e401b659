package main

import (
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/apiserver/pkg/endpoints/openapi"
	"k8s.io/apiserver/pkg/registry/generic"
	"k8s.io/apiserver/pkg/registry/generic/registry"
	"k8s.io/apiserver/pkg/registry/rest"
	"k8s.io/apiserver/pkg/server"
	"k8s.io/apiserver/pkg/storage/names"
	"k8s.io/kube-openapi/pkg/common"
	"k8s.io/kube-openapi/pkg/validation/spec"
)

// eventTTL is the default of kube-apiserver's --event-ttl, in seconds.
const eventTTL = 3600

// newScheme returns a scheme in which the types of v1 are the internal version too, so that nothing is converted.
func newScheme() (*runtime.Scheme, error) {
	scheme := runtime.NewScheme()
	scheme.AddKnownTypes(schema.GroupVersion{Version: runtime.APIVersionInternal},
		&corev1.ConfigMap{}, &corev1.ConfigMapList{}, &corev1.Event{}, &corev1.EventList{})
	return scheme, errors.Join(corev1.AddToScheme(scheme), scheme.SetVersionPriority(corev1.SchemeGroupVersion))
}

// openAPIConfig describes each resource as an object with any fields. The server needs a schema for managedFields.
func openAPIConfig(scheme *runtime.Scheme) *common.OpenAPIV3Config {
	return server.DefaultOpenAPIV3Config(func(common.ReferenceCallback) map[string]common.OpenAPIDefinition {
		anyFields := common.OpenAPIDefinition{Schema: *spec.MapProperty(nil)}
		return map[string]common.OpenAPIDefinition{
			corev1.ConfigMap{}.OpenAPIModelName(): anyFields,
			corev1.Event{}.OpenAPIModelName():     anyFields,
		}
	}, openapi.NewDefinitionNamer(scheme))
}

// newStores returns the storage of each resource, by its plural name.
func newStores(scheme *runtime.Scheme, etcd generic.RESTOptionsGetter) (map[string]rest.Storage, error) {
	stores := map[string]rest.Storage{}
	for name, s := range map[string]*registry.Store{
		"configmap": {
			NewFunc:     func() runtime.Object { return &corev1.ConfigMap{} },
			NewListFunc: func() runtime.Object { return &corev1.ConfigMapList{} },
		},
		"event": {
			NewFunc:     func() runtime.Object { return &corev1.Event{} },
			NewListFunc: func() runtime.Object { return &corev1.EventList{} },
			TTLFunc:     func(runtime.Object, uint64, bool) (uint64, error) { return eventTTL, nil },
		},
	} {
		s.SingularQualifiedResource, s.DefaultQualifiedResource = corev1.Resource(name), corev1.Resource(name+"s")
		s.TableConvertor = rest.NewDefaultTableConvertor(s.DefaultQualifiedResource)
		accept := strategy{scheme, names.SimpleNameGenerator}
		s.CreateStrategy, s.UpdateStrategy, s.DeleteStrategy = accept, accept, accept
		if err := s.CompleteWithOptions(&generic.StoreOptions{RESTOptions: etcd}); err != nil {
			return nil, err
		}
		stores[name+"s"] = s
	}
	return stores, nil
}

// strategy accepts every object as it is. An update must name the resourceVersion that it replaces.
type strategy struct {
	runtime.ObjectTyper
	names.NameGenerator
}

func (strategy) NamespaceScoped() bool                                            { return true }
func (strategy) AllowCreateOnUpdate(context.Context) bool                         { return false }
func (strategy) AllowUnconditionalUpdate(context.Context) bool                    { return false }
func (strategy) Canonicalize(runtime.Object)                                      {}
func (strategy) PrepareForCreate(context.Context, runtime.Object)                 {}
func (strategy) PrepareForUpdate(context.Context, runtime.Object, runtime.Object) {}
func (strategy) Validate(context.Context, runtime.Object) field.ErrorList         { return nil }
func (strategy) WarningsOnCreate(context.Context, runtime.Object) []string        { return nil }

func (strategy) ValidateUpdate(context.Context, runtime.Object, runtime.Object) field.ErrorList {
	return nil
}

func (strategy) WarningsOnUpdate(context.Context, runtime.Object, runtime.Object) []string {
	return nil
}

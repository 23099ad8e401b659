// Command apiserver is a Kubernetes API server for the tests in controlplane. It is built from kube-apiserver's library, and has
// its flags for serving and for etcd. It serves ConfigMaps and Events to anyone, and so listens on loopback by default.
//
// Keep it small: CI does not compile Kubernetes, so only make kubernetes checks the types of this package.
package main

import (
	"errors"
	"log"
	"net"
	"time"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/apiserver/pkg/authorization/authorizerfactory"
	"k8s.io/apiserver/pkg/server"
	"k8s.io/apiserver/pkg/server/options"
	"k8s.io/apiserver/pkg/server/signals"
	"k8s.io/apiserver/pkg/storage/cacher/consistency"
	"k8s.io/apiserver/pkg/storage/storagebackend"
	"k8s.io/apiserver/pkg/util/compatibility"
)

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	// The library compares its watch cache with the store, by default too rarely for a test.
	consistency.CheckPeriod, consistency.PanicOnCacheInconsistency = time.Second, true

	scheme, err := newScheme()
	if err != nil {
		return err
	}
	codecs := serializer.NewCodecFactory(scheme)
	stored := codecs.CodecForVersions(protobuf.NewSerializer(scheme, scheme), codecs.UniversalDeserializer(),
		corev1.SchemeGroupVersion, runtime.InternalGroupVersioner)

	etcd := options.NewEtcdOptions(storagebackend.NewDefaultConfig("/registry", stored))
	etcd.WatchCacheSizes = []string{"events#0"} // kube-apiserver does not cache them either
	etcd.AddFlags(pflag.CommandLine)
	serving := options.NewSecureServingOptions().WithLoopback()
	serving.BindAddress = net.IPv4(127, 0, 0, 1)
	serving.AddFlags(pflag.CommandLine)
	pflag.Parse()

	config := server.NewConfig(codecs)
	config.EffectiveVersion = compatibility.DefaultBuildEffectiveVersion()
	config.Authorization.Authorizer = authorizerfactory.NewAlwaysAllowAuthorizer()
	config.OpenAPIV3Config, config.SkipOpenAPIInstallation = openAPIConfig(scheme), true
	if err := errors.Join(append(etcd.Validate(), serving.Validate()...)...); err != nil {
		return err
	}
	if err := errors.Join(serving.ApplyToConfig(config), etcd.ApplyTo(config)); err != nil {
		return err
	}
	s, err := config.Complete(nil).New("apiserver", server.NewEmptyDelegate())
	if err != nil {
		return err
	}

	group := server.NewDefaultAPIGroupInfo(corev1.GroupName, scheme, runtime.NewParameterCodec(scheme), codecs)
	if group.VersionedResourcesStorageMap["v1"], err = newStores(scheme, config.RESTOptionsGetter); err != nil {
		return err
	}
	if err := s.InstallLegacyAPIGroup(server.DefaultLegacyAPIPrefix, &group); err != nil {
		return err
	}
	return s.PrepareRun().RunWithContext(signals.SetupSignalContext())
}

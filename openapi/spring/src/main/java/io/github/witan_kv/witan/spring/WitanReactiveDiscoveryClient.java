package io.github.witan_kv.witan.spring;

import io.github.witan_kv.witan.Client;
import java.util.List;
import java.util.function.Supplier;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/** With WebClient on the class path, LoadBalancer asks only reactive clients, even for RestClient. */
final class WitanReactiveDiscoveryClient implements ReactiveDiscoveryClient {
    private final DiscoveryClient blocking;

    WitanReactiveDiscoveryClient(Client client) {
        blocking = new WitanDiscoveryClient(client);
    }

    @Override
    public String description() {
        return blocking.description();
    }

    @Override
    public Flux<ServiceInstance> getInstances(String service) {
        return offEventLoop(() -> blocking.getInstances(service));
    }

    @Override
    public Flux<String> getServices() {
        return offEventLoop(blocking::getServices);
    }

    private static <T> Flux<T> offEventLoop(Supplier<List<T>> call) {
        return Flux.defer(() -> Flux.fromIterable(call.get())).subscribeOn(Schedulers.boundedElastic());
    }
}

package io.github.witan_kv.witan.spring;

import java.util.List;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.client.discovery.composite.reactive.ReactiveCompositeDiscoveryClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** With WebClient on the class path, LoadBalancer asks only reactive clients, even for RestClient. */
final class WitanReactiveDiscoveryClient implements ReactiveDiscoveryClient {
    private final DiscoveryClient blocking;
    private final ObjectProvider<ReactiveDiscoveryClient> clients;

    WitanReactiveDiscoveryClient(DiscoveryClient blocking, ObjectProvider<ReactiveDiscoveryClient> clients) {
        this.blocking = blocking;
        this.clients = clients;
    }

    @Override
    public int getOrder() {
        return blocking.getOrder();
    }

    @Override
    public String description() {
        return blocking.description();
    }

    @Override
    public Flux<ServiceInstance> getInstances(String service) {
        return offEventLoop(() -> blocking.getInstances(service))
                .onErrorResume(error -> failUnlessKnownElsewhere(service, error));
    }

    @Override
    public Flux<String> getServices() {
        return offEventLoop(blocking::getServices);
    }

    @Override
    public Mono<Void> reactiveProbe() {
        return Mono.<Void>fromRunnable(blocking::probe).subscribeOn(Schedulers.boundedElastic());
    }

    /**
     * Spring asks all reactive clients at once, and takes the first instance or error. So even as the last
     * client, this one could fail a lookup before a slower registry has answered it.
     */
    private Flux<ServiceInstance> failUnlessKnownElsewhere(String service, Throwable error) {
        return Flux.fromStream(clients::orderedStream)
                .filter(this::isOtherRegistry)
                .flatMap(other -> other.getInstances(service).onErrorComplete())
                .hasElements()
                .flatMapMany(isKnown -> isKnown ? Flux.empty() : Flux.error(error));
    }

    private boolean isOtherRegistry(ReactiveDiscoveryClient client) {
        return !(client instanceof ReactiveCompositeDiscoveryClient) && !description().equals(client.description());
    }

    private static <T> Flux<T> offEventLoop(Supplier<List<T>> call) {
        return Flux.defer(() -> Flux.fromIterable(call.get())).subscribeOn(Schedulers.boundedElastic());
    }
}

package io.github.witan_kv.witan.spring;

import io.github.witan_kv.witan.Instance;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/** Finds the instances that accept traffic. Only the first call for a service sends a request. */
final class WitanDiscoveryClient implements DiscoveryClient {
    private final Services services;
    private final int order;

    WitanDiscoveryClient(Services services, int order) {
        this.services = services;
        this.order = order;
    }

    @Override
    public int getOrder() {
        return order;
    }

    @Override
    public String description() {
        return "witan";
    }

    @Override
    public List<ServiceInstance> getInstances(String service) {
        return services.serving(service).stream().map(instance -> convert(service, instance)).toList();
    }

    @Override
    public List<String> getServices() {
        return services.names();
    }

    @Override
    public void probe() {
        services.probe();
    }

    private static ServiceInstance convert(String service, Instance instance) {
        Map<String, String> metadata = new HashMap<>(instance.meta());
        metadata.put("weight", Integer.toString(instance.weight()));
        boolean isSecure = instance.address().startsWith("https://");
        int port = instance.port() > 0 ? instance.port() : 80; // only a bare host has none
        String host = Addresses.forUrl(instance.host());
        return new DefaultServiceInstance(instance.id(), service, host, port, isSecure, metadata);
    }
}

package io.github.witan_kv.witan.spring;

import io.github.witan_kv.witan.Client;
import io.github.witan_kv.witan.Instance;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.cloud.client.DefaultServiceInstance;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/** Finds the instances that accept traffic. Only the first call for a service sends a request. */
final class WitanDiscoveryClient implements DiscoveryClient {
    private final Client client;

    WitanDiscoveryClient(Client client) {
        this.client = client;
    }

    @Override
    public String description() {
        return "witan";
    }

    @Override
    public List<ServiceInstance> getInstances(String service) {
        return client.service(service).instances().stream()
                .filter(instance -> instance.weight() > 0) // LoadBalancer would treat 0 as 1
                .map(instance -> convert(service, instance))
                .toList();
    }

    @Override
    public List<String> getServices() {
        return client.serviceNames();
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

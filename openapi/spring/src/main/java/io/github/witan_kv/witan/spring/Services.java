package io.github.witan_kv.witan.spring;

import io.github.witan_kv.witan.Client;
import io.github.witan_kv.witan.Instance;
import io.github.witan_kv.witan.ServiceCatalog;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.util.ClassUtils;

/**
 * What both discovery clients know. It follows all services only once somebody has asked for their
 * names, as a gateway does, and then publishes the HeartbeatEvent on which a gateway rebuilds its routes.
 */
final class Services implements AutoCloseable {
    private static final Log LOG = LogFactory.getLog(Services.class);

    // A gateway's locator puts each name into a URI, a path pattern and a regular expression without escaping it.
    // One name that breaks those would stop all updates of its routes, and its next start.
    private static final boolean IN_GATEWAY = ClassUtils.isPresent(
            "org.springframework.cloud.gateway.discovery.DiscoveryClientRouteDefinitionLocator",
            Services.class.getClassLoader());
    private static final Pattern ROUTABLE = Pattern.compile("[\\p{L}\\p{N}._~-]+");

    private final Client client;
    private final ApplicationEventPublisher events;
    private volatile ServiceCatalog catalog; // set under the lock of this

    /** The serving services of the last heartbeat. It is null at first, and after a failure. Guarded by this. */
    private Set<String> announced;

    Services(Client client, ApplicationEventPublisher events) {
        this.client = client;
        this.events = events;
    }

    /** Returns the last names, or none. An exception would keep a gateway from starting. */
    List<String> names() {
        ServiceCatalog.Snapshot snapshot = followAll().snapshot();
        snapshot.failure().ifPresent(failure -> LOG.warn("Cannot list the services in witan, so the last"
                + " names are used, if any: " + failure.getMessage()));
        return snapshot.services().keySet().stream().filter(Services::isUsable).toList();
    }

    private static boolean isUsable(String name) {
        if (!IN_GATEWAY || ROUTABLE.matcher(name).matches()) {
            return true;
        }
        LOG.warn("The service '" + name + "' gets no route. Name it with letters, digits and hyphens");
        return false;
    }

    /** Returns the last instances that accept traffic. If there is no list yet, it can throw. */
    List<Instance> serving(String service) {
        // The service's own follower could still lack the change that a heartbeat has announced.
        List<Instance> listed = catalog == null ? null : catalog.snapshot().services().get(service);
        List<Instance> instances = listed != null ? listed : client.service(service).instances();
        return instances.stream().filter(Services::isServing).toList();
    }

    /** Throws unless witan lists the services now. */
    void probe() {
        client.serviceNames();
    }

    @Override
    public void close() {
        if (catalog != null) {
            catalog.close();
        }
    }

    private synchronized ServiceCatalog followAll() {
        if (catalog == null) {
            catalog = client.serviceCatalog(this::announce);
        }
        return catalog;
    }

    private void announce(ServiceCatalog.Snapshot snapshot) {
        if (isNews(snapshot)) {
            // A gateway ignores a value that equals the last, which may be another registry's counter.
            events.publishEvent(new HeartbeatEvent(this, UUID.randomUUID()));
        }
    }

    private synchronized boolean isNews(ServiceCatalog.Snapshot snapshot) {
        if (snapshot.failure().isPresent()) {
            announced = null;
            return false;
        }
        Set<String> previous = announced;
        announced = servingNames(snapshot);
        return !announced.equals(previous);
    }

    private static Set<String> servingNames(ServiceCatalog.Snapshot snapshot) {
        return snapshot.services().keySet().stream()
                .filter(name -> snapshot.services().get(name).stream().anyMatch(Services::isServing))
                .collect(Collectors.toSet());
    }

    /** LoadBalancer would treat the weight 0 as 1. */
    private static boolean isServing(Instance instance) {
        return instance.weight() > 0;
    }
}

package io.github.witan_kv.witan.spring;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.commons.logging.Log;
import org.springframework.boot.bootstrap.BootstrapContext;
import org.springframework.boot.bootstrap.DefaultBootstrapContext;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * The imports of one application. They live in its bootstrap context, which Spring Cloud passes to
 * every refresh, so a refresh opens no connection for an import that it already knows.
 */
final class Imports implements AutoCloseable {
    private final Map<ImportResource, Follower> opened = new ConcurrentHashMap<>();
    private final Semaphore changes = new Semaphore(0);
    private volatile ConfigurableEnvironment live;

    Follower open(ImportResource resource, Log log) {
        return opened.computeIfAbsent(resource, unused -> new Follower(resource, log, changes::release));
    }

    /** Returns the imports of a context's own application, which may be none. */
    static Imports of(ApplicationContext context) {
        BootstrapContext bootstrap =
                context.getBeanProvider(BootstrapContext.class).getIfAvailable(DefaultBootstrapContext::new);
        return bootstrap.getOrElseSupply(Imports.class, Imports::new);
    }

    Collection<Follower> all() {
        return opened.values();
    }

    /** Remembers the application's own environment. A refresh reads the configuration into a copy. */
    void attach(ConfigurableEnvironment environment) {
        live = environment;
    }

    /** Returns the application's environment, or null until Spring has read the imports once. */
    ConfigurableEnvironment live() {
        return live;
    }

    /** Waits until any import has changed since the last call, or since it was opened. */
    void awaitChange() throws InterruptedException {
        changes.acquire();
        changes.drainPermits();
    }

    /** Is like {@link #awaitChange()}, but also returns after the timeout. */
    void awaitChange(Duration timeout) throws InterruptedException {
        changes.tryAcquire(timeout.toMillis(), TimeUnit.MILLISECONDS);
        changes.drainPermits();
    }

    /**
     * Spring resolves an import before it reads the files of profiles, or a test's dynamic properties.
     * If one of those named other endpoints, the service would silently use another cluster's settings.
     */
    void checkSameConnection(WitanProperties complete) {
        for (Follower each : all()) {
            List<String> names = each.resource.properties.differences(complete);
            if (!names.isEmpty()) {
                close();
                throw new IllegalStateException("Spring has imported " + each.resource
                        + " before it read the final value of " + String.join(" and ", names)
                        + ", for example from a profile or @DynamicPropertySource. "
                        + Follower.WHERE_TO_SET);
            }
        }
    }

    /**
     * Closes the imports of Spring Cloud's bootstrap context. The application inherits that context's
     * spring.config.import and opens the same locations again, unless another value hides the property.
     */
    void replace(Imports ofBootstrap) {
        ofBootstrap.close();
        for (ImportResource resource : ofBootstrap.opened.keySet()) {
            if (!opened.containsKey(resource)) {
                close();
                throw new IllegalStateException("Only Spring Cloud's bootstrap context imports " + resource
                        + ", so its changes would never arrive. Move the import to application.yaml");
            }
        }
    }

    @Override
    public void close() {
        opened.values().forEach(Follower::close);
    }
}

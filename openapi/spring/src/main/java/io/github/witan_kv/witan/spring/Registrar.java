package io.github.witan_kv.witan.spring;

import io.github.witan_kv.witan.AuthException;
import io.github.witan_kv.witan.Client;
import io.github.witan_kv.witan.Registration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import org.springframework.util.StringUtils;

/**
 * Keeps this instance registered while it is ready for traffic.
 *
 * <p>Events only change what is wanted. One thread sends all requests, so an outage never delays the
 * start, and a slow registration cannot overtake the deregistration.
 */
final class Registrar implements AutoCloseable {
    private static final Log LOG = LogFactory.getLog(Registrar.class);
    private static final long RETRY_SECONDS = 1;

    private final ApplicationContext context;
    private final Client client;
    private final WitanProperties.Discovery discovery;
    private final String service;
    private final ScheduledExecutorService worker;
    private volatile boolean isReady;
    private volatile boolean isClosing;
    private volatile boolean wasRegistered;

    // Only the worker uses these.
    private Registration registration;
    private String address;
    private boolean isDown;
    private String lastFailure;

    Registrar(ApplicationContext context, Client client, WitanProperties.Discovery discovery) {
        this.context = context;
        this.client = client;
        this.discovery = discovery;
        service = context.getEnvironment().getProperty("spring.application.name");
        if (!StringUtils.hasText(service)) {
            throw new IllegalStateException(
                    "witan.discovery.register needs the name of the service. Set spring.application.name");
        }
        CustomizableThreadFactory threads = new CustomizableThreadFactory("witan-register-");
        threads.setDaemon(true);
        worker = Executors.newSingleThreadScheduledExecutor(threads);
        worker.scheduleWithFixedDelay(this::update, RETRY_SECONDS, RETRY_SECONDS, TimeUnit.SECONDS);
    }

    @EventListener
    void onReadiness(AvailabilityChangeEvent<ReadinessState> event) {
        isReady = event.getState() == ReadinessState.ACCEPTING_TRAFFIC;
        if (!isClosing) {
            worker.execute(this::update);
        }
    }

    /** This event precedes the graceful shutdown, and the end of the executors that requests use. */
    @EventListener
    @Order(Ordered.HIGHEST_PRECEDENCE)
    void leave(ContextClosedEvent event) {
        if (event.getApplicationContext() != context) { // LoadBalancer and Actuator have child contexts
            return;
        }
        isClosing = true;
        CompletableFuture.runAsync(this::update, worker).join();
        if (!wasRegistered) {
            return;
        }
        try {
            Thread.sleep(Math.max(0, discovery.shutdownDelay().toMillis()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        isClosing = true;
        worker.shutdownNow();
    }

    private void update() {
        noteConfirmation();
        boolean isWanted = isReady && !isClosing;
        if (registration == null) {
            if (isWanted) {
                register();
            }
        } else if (isClosing) {
            LOG.info("Deregistering " + service + " from witan");
            registration.close(); // it reports a failure
            registration = null;
        } else if (isWanted && isDown) {
            LOG.info("Listing " + service + " in witan again");
            registration.markUp();
            isDown = false;
        } else if (!isWanted && !isDown) { // a deregistration would end a drain
            LOG.info("Marking " + service + " as down in witan");
            registration.markDown("not ready");
            isDown = true;
        }
    }

    private void register() {
        try {
            address = Addresses.ofThisInstance(discovery, context.getEnvironment());
            if (address == null) {
                report("no web server runs. Set witan.discovery.port to register another port");
                return;
            }
            registration = client.register(service, address);
            lastFailure = null;
            noteConfirmation();
        } catch (AuthException e) {
            report(e.getMessage() + ". The user must be able to write /services/" + service + "/*");
        } catch (RuntimeException e) { // it would cancel the retries
            report(e.toString());
        }
    }

    /** During an outage, the library returns a registration that it completes later. */
    private void noteConfirmation() {
        boolean isConfirmed = registration != null && !registration.isPending();
        if (isConfirmed && !wasRegistered) {
            wasRegistered = true;
            LOG.info("Registered " + service + " in witan as " + address);
        }
    }

    private void report(String failure) {
        if (!failure.equals(lastFailure)) {
            LOG.warn("Cannot register " + service + " in witan, and will keep trying: " + failure);
        }
        lastFailure = failure;
    }
}

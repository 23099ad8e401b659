package io.github.witan_kv.witan.spring;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.context.refresh.LegacyContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/**
 * Has Spring Cloud refresh the application after an import has changed, and closes the imports. It
 * writes an import to the cache only when Spring has accepted it.
 */
final class Refresher implements AutoCloseable {
    private static final Log LOG = LogFactory.getLog(Refresher.class);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    private final ConfigurableApplicationContext context;
    private final Imports imports;
    private volatile Thread thread;

    // After the start, only the thread uses these.
    private ContextRefresher refresher;
    private SelectiveRebinder rebinder; // null if the application has a rebinder of its own
    private RestartCheck restartCheck; // null without a cache

    /** Why the last refresh could not open a new import, or null. */
    private String importFailure;

    Refresher(ConfigurableApplicationContext context, Imports imports) {
        this.context = context;
        this.imports = imports;
    }

    /** It does not wait for readiness, because the runner of a queue's worker never returns. */
    @EventListener
    void start(ApplicationStartedEvent event) {
        if (event.getApplicationContext() != context || imports.all().isEmpty()) {
            return;
        }
        imports.all().forEach(Follower::saveLoaded);
        ContextRefresher springs = context.getBeanProvider(ContextRefresher.class).getIfAvailable();
        if (springs == null) { // spring.cloud.refresh.enabled=false
            startThread(this::saveChanges);
            return;
        }
        refresher = springs instanceof LegacyContextRefresher ? BootstrapRefresher.of(event) : springs;
        rebinder = context.getBeanProvider(SelectiveRebinder.class).getIfAvailable();
        if (rebinder != null) {
            rebinder.start();
        }
        if (imports.all().stream().anyMatch(Follower::hasCacheDirectory)) {
            restartCheck = new RestartCheck(context);
        }
        startThread(() -> follow(springs));
    }

    /** A refresh would create beans again while the context destroys them. */
    @EventListener
    void stop(ContextClosedEvent event) {
        if (event.getApplicationContext() == context) {
            close();
        }
    }

    @Override
    public void close() {
        imports.close();
        if (thread != null) {
            thread.interrupt();
        }
    }

    private void startThread(Runnable task) {
        thread = new Thread(task, "witan-refresh");
        thread.setDaemon(true);
        thread.start();
    }

    /** Without refreshes, Spring judges a change only at the next start, which should have the newest. */
    private void saveChanges() {
        try {
            while (true) {
                imports.awaitChange();
                imports.all().forEach(Follower::saveNewest);
            }
        } catch (InterruptedException closed) {
            // This is how the thread ends.
        }
    }

    private void follow(ContextRefresher springs) {
        try {
            while (true) {
                // Nothing follows an import that could not be opened, so no change would announce it.
                if (importFailure == null) {
                    imports.awaitChange();
                } else {
                    imports.awaitChange(RETRY_INTERVAL);
                }
                // Actuator's refresh takes this lock too, so it cannot load another version before the save.
                synchronized (springs) {
                    refresh();
                }
            }
        } catch (InterruptedException closed) {
            // This is how the thread ends.
        }
    }

    private void refresh() {
        String previousFailure = importFailure;
        importFailure = null;
        try {
            Set<String> names = rebinder != null ? rebinder.refresh(refresher) : refresher.refresh();
            saveIfRestartable();
            LOG.info("Refreshed the settings from witan. Changed: " + names);
        } catch (ImportException e) {
            importFailure = e.getMessage();
            if (!importFailure.equals(previousFailure)) {
                LOG.error(importFailure + ". All settings keep their old values until then");
            }
        } catch (RuntimeException | LinkageError e) {
            LOG.error("Spring cannot apply the settings from witan, so some beans keep their old values,"
                    + " and a restart can fail. Correct the settings, or revert the change with"
                    + " witanctl undo", e);
        }
    }

    private void saveIfRestartable() {
        Optional<String> failure = restartCheck == null ? Optional.empty() : restartCheck.failure();
        if (failure.isPresent()) {
            LOG.error("The service could not restart with the settings from witan, so the cache keeps the last"
                    + " good version: " + failure.get() + ". Correct the settings, or revert the change with"
                    + " witanctl undo");
            return;
        }
        imports.all().forEach(Follower::saveLoaded);
    }
}

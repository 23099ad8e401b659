package io.github.witan_kv.witan.spring;

import java.time.Duration;
import java.util.Set;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/** Has Spring Cloud refresh the application after an import has changed, and closes the imports. */
final class Refresher implements AutoCloseable {
    private static final Log LOG = LogFactory.getLog(Refresher.class);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    private final ApplicationContext context;
    private final Imports imports;
    private volatile Thread thread;

    /** Why the last refresh could not open a new import, or null. Only the thread uses it. */
    private String importFailure;

    Refresher(ApplicationContext context, Imports imports) {
        this.context = context;
        this.imports = imports;
    }

    /** It does not wait for readiness, because the runner of a queue's worker never returns. */
    @EventListener
    void start(ApplicationStartedEvent event) {
        if (event.getApplicationContext() != context || imports.all().isEmpty()) {
            return;
        }
        // The bean is missing with spring.cloud.refresh.enabled=false.
        context.getBeanProvider(ContextRefresher.class).ifAvailable(refresher -> {
            thread = new Thread(() -> follow(refresher), "witan-refresh");
            thread.setDaemon(true);
            thread.start();
        });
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

    private void follow(ContextRefresher refresher) {
        try {
            while (true) {
                // Nothing follows an import that could not be opened, so no change would announce it.
                if (importFailure == null) {
                    imports.awaitChange();
                } else {
                    imports.awaitChange(RETRY_INTERVAL);
                }
                refresh(refresher);
            }
        } catch (InterruptedException closed) {
            // This is how the thread ends.
        }
    }

    private void refresh(ContextRefresher refresher) {
        String previousFailure = importFailure;
        importFailure = null;
        try {
            Set<String> names = refresher.refresh();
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
}

package io.github.witan_kv.witan.spring;

import org.apache.commons.logging.Log;
import org.springframework.boot.bootstrap.ConfigurableBootstrapContext;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.logging.DeferredLogFactory;

/** Gives Spring the last good version of an import, at the start and again in each refresh. */
final class ImportLoader implements ConfigDataLoader<ImportResource> {
    private final Log log;

    ImportLoader(DeferredLogFactory logs) {
        log = logs.getLog(Follower.class);
    }

    @Override
    public ConfigData load(ConfigDataLoaderContext context, ImportResource resource) {
        ConfigurableBootstrapContext bootstrap = context.getBootstrapContext();
        bootstrap.registerIfAbsent(Imports.class, unused -> new Imports());
        return new ConfigData(bootstrap.get(Imports.class).open(resource, log).load());
    }
}

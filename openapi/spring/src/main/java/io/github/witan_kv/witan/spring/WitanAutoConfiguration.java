package io.github.witan_kv.witan.spring;

import io.github.witan_kv.witan.Client;
import io.github.witan_kv.witan.WitanException;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.bootstrap.BootstrapContext;
import org.springframework.boot.bootstrap.DefaultBootstrapContext;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.logging.LoggerGroups;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.cloud.client.ConditionalOnBlockingDiscoveryEnabled;
import org.springframework.cloud.client.ConditionalOnDiscoveryEnabled;
import org.springframework.cloud.client.ConditionalOnReactiveDiscoveryEnabled;
import org.springframework.cloud.loadbalancer.config.LoadBalancerCacheAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/** The beans of witan's starter. The class is public only so that an application can exclude it. */
@AutoConfiguration(before = LoadBalancerCacheAutoConfiguration.class)
@EnableConfigurationProperties(WitanProperties.class)
public final class WitanAutoConfiguration {
    WitanAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    Client witanClient(WitanProperties properties) {
        return properties.clientBuilder().onError(WitanAutoConfiguration::log).build();
    }

    /** The library logs through java.util.logging, which drops all messages while the JVM shuts down. */
    private static void log(Exception error) {
        Log log = LogFactory.getLog(Client.class);
        if (error instanceof WitanException) {
            log.warn(error.toString());
        } else {
            log.warn("A callback has failed", error);
        }
    }

    @Bean
    @Lazy(false)
    Refresher witanRefresher(
            ApplicationContext context, ObjectProvider<BootstrapContext> bootstrap, WitanProperties properties) {
        Imports imports = bootstrap.getIfAvailable(DefaultBootstrapContext::new)
                .getOrElseSupply(Imports.class, Imports::new);
        imports.checkSameConnection(properties); // again, because initializers can add properties
        return new Refresher(context, imports);
    }

    /** It must read the first levels before any refresh, also with lazy initialization. */
    @Bean
    @Lazy(false)
    @ConditionalOnBean({LoggingSystem.class, LoggerGroups.class})
    LoggingLevels witanLoggingLevels(Environment environment, LoggingSystem system, LoggerGroups groups) {
        return new LoggingLevels(environment, system, groups);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(SanitizingFunction.class)
    static class ActuatorConfiguration {
        @Bean
        PasswordSanitizer witanPasswordSanitizer(WitanProperties properties) {
            return new PasswordSanitizer(properties);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnDiscoveryEnabled
    @Import(LoadBalancerDefaults.class)
    static class DiscoveryConfiguration {
        @Bean
        @Lazy(false)
        @ConditionalOnBooleanProperty("witan.discovery.register")
        @ConditionalOnBooleanProperty(
                name = "spring.cloud.service-registry.auto-registration.enabled", matchIfMissing = true)
        Registrar witanRegistrar(ApplicationContext context, Client client, WitanProperties properties) {
            return new Registrar(context, client, properties.discovery());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnDiscoveryEnabled
    @ConditionalOnBlockingDiscoveryEnabled
    static class BlockingDiscoveryConfiguration {
        @Bean
        WitanDiscoveryClient witanDiscoveryClient(Client client) {
            return new WitanDiscoveryClient(client);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnDiscoveryEnabled
    @ConditionalOnReactiveDiscoveryEnabled
    static class ReactiveDiscoveryConfiguration {
        @Bean
        WitanReactiveDiscoveryClient witanReactiveDiscoveryClient(Client client) {
            return new WitanReactiveDiscoveryClient(client);
        }
    }
}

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
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.logging.LoggerGroups;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration.RefreshProperties;
import org.springframework.cloud.client.ConditionalOnBlockingDiscoveryEnabled;
import org.springframework.cloud.client.ConditionalOnDiscoveryEnabled;
import org.springframework.cloud.client.ConditionalOnReactiveDiscoveryEnabled;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.context.properties.ConfigurationPropertiesBeans;
import org.springframework.cloud.context.properties.ConfigurationPropertiesRebinder;
import org.springframework.cloud.loadbalancer.config.LoadBalancerCacheAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/** The beans of witan's starter. The class is public only so that an application can exclude it. */
@AutoConfiguration(before = {LoadBalancerCacheAutoConfiguration.class, ConfigurationPropertiesRebinderAutoConfiguration.class})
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
    Refresher witanRefresher(ConfigurableApplicationContext context, WitanProperties properties) {
        Imports imports = Imports.of(context);
        imports.checkSameConnection(properties); // again, because initializers can add properties
        ApplicationContext bootstrap = BootstrapRefresher.bootstrapContext(context);
        if (bootstrap != null) {
            imports.replace(Imports.of(bootstrap));
        }
        return new Refresher(context, imports);
    }

    /** It replaces Spring's bean of the same name. If Spring's rebinding is excluded, it has no beans. */
    @Bean
    @ConditionalOnMissingBean(value = ConfigurationPropertiesRebinder.class, search = SearchStrategy.CURRENT)
    SelectiveRebinder configurationPropertiesRebinder(
            ConfigurableApplicationContext context,
            ObjectProvider<ConfigurationPropertiesBeans> beans,
            ObjectProvider<RefreshProperties> properties) {
        return new SelectiveRebinder(
                context,
                beans.getIfAvailable(ConfigurationPropertiesBeans::new),
                properties.getIfAvailable(RefreshProperties::new));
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
        Services witanServices(Client client, ApplicationContext context) {
            return new Services(client, context);
        }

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
        WitanDiscoveryClient witanDiscoveryClient(Services services, WitanProperties properties) {
            return new WitanDiscoveryClient(services, properties.discovery().order());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnDiscoveryEnabled
    @ConditionalOnReactiveDiscoveryEnabled
    static class ReactiveDiscoveryConfiguration {
        @Bean
        WitanReactiveDiscoveryClient witanReactiveDiscoveryClient(
                Services services, WitanProperties properties, ObjectProvider<ReactiveDiscoveryClient> clients) {
            WitanDiscoveryClient blocking = new WitanDiscoveryClient(services, properties.discovery().order());
            return new WitanReactiveDiscoveryClient(blocking, clients);
        }
    }
}

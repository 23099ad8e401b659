package io.github.witan_kv.witan.spring;

import java.net.InetAddress;
import java.util.Map;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** The addresses of instances. */
final class Addresses {
    private Addresses() {}

    /** Returns the address to register, or null if there is no port because no web server runs. */
    static String ofThisInstance(WitanProperties.Discovery discovery, Environment environment) {
        Integer port = discovery.port() != null
                ? discovery.port()
                : environment.getProperty("local.server.port", Integer.class);
        if (port == null) {
            return null;
        }
        String host = StringUtils.hasLength(discovery.host()) ? discovery.host() : ownHost(environment);
        return (servesTls(environment) ? "https://" : "") + forUrl(host) + ":" + port;
    }

    /** Puts an IPv6 address in brackets. */
    static String forUrl(String host) {
        return host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
    }

    private static String ownHost(Environment environment) {
        InetAddress bound = Binder.get(environment).bind("server.address", InetAddress.class).orElse(null);
        if (bound != null && !bound.isAnyLocalAddress()) {
            return bound.getHostAddress();
        }
        return environment.getRequiredProperty("spring.cloud.client.ip-address");
    }

    /** As in Spring Boot, any property of server.ssl turns TLS on, unless enabled is false. */
    private static boolean servesTls(Environment environment) {
        Binder binder = Binder.get(environment);
        Bindable<Map<String, Object>> anything = Bindable.mapOf(String.class, Object.class);
        boolean isConfigured = binder.bind("server.ssl", anything).isBound();
        return binder.bind("server.ssl.enabled", Boolean.class).orElse(isConfigured);
    }
}

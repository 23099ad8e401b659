package io.github.witan_kv.witan.spring;

import io.github.witan_kv.witan.Client;
import io.github.witan_kv.witan.ClientBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.StringUtils;

/**
 * The starter's properties. A refresh never rebinds a record, so they keep their first values.
 *
 * @param endpoints Addresses of the members, as HOST:PORT or as URLs. The default is the variable
 *     WITANCTL_ENDPOINTS, or else 127.0.0.1:2379.
 * @param username Name of the user, if the cluster requires authentication.
 * @param password Password of the user.
 * @param passwordFile Path of a file with the password, instead of witan.password. It is read again
 *     when a member refuses the password.
 * @param caFile Path of the PEM file with the cluster's CA certificate. It turns on TLS.
 * @param cacheDirectory Directory for the last good version of each import, with which the service
 *     can start during an outage.
 */
@ConfigurationProperties("witan")
record WitanProperties(
        @DefaultValue List<String> endpoints,
        String username,
        String password,
        String passwordFile,
        String caFile,
        String cacheDirectory,
        @DefaultValue Discovery discovery) {

    /**
     * The registration of this instance, and the lookup of others.
     *
     * @param register Whether to register this instance under spring.application.name.
     * @param host Host to register. The default is server.address, or else the machine's IP address.
     * @param port Port to register. The default is the port of the web server.
     * @param shutdownDelay How long to keep serving after deregistering, before the graceful shutdown.
     * @param order Order of witan among Spring's discovery clients. The lowest is asked first.
     */
    record Discovery(
            @DefaultValue("false") boolean register,
            String host,
            Integer port,
            @DefaultValue("2s") Duration shutdownDelay,
            @DefaultValue("2147483647") int order) {}

    static WitanProperties bind(Binder binder) {
        return binder.bindOrCreate("witan", WitanProperties.class);
    }

    ClientBuilder clientBuilder() {
        ClientBuilder builder = Client.builder();
        if (!endpoints.isEmpty()) {
            builder.endpoints(endpoints.toArray(String[]::new));
        }
        boolean hasPassword = StringUtils.hasLength(password);
        boolean hasFile = StringUtils.hasLength(passwordFile);
        if (hasPassword && hasFile) {
            throw new IllegalArgumentException("Set either witan.password or witan.password-file");
        }
        if (StringUtils.hasLength(username) != (hasPassword || hasFile)) {
            throw new IllegalArgumentException("Set both witan.username and witan.password (or"
                    + " witan.password-file), or neither. " + Follower.WHERE_TO_SET);
        }
        if (hasPassword) {
            builder.credentials(username, password);
        }
        if (hasFile) {
            builder.passwordFile(username, Path.of(passwordFile));
        }
        if (StringUtils.hasLength(caFile)) {
            builder.caFile(Path.of(caFile));
        }
        return builder;
    }

    /** Returns the names of the properties that an import uses, and in which other differs. */
    List<String> differences(WitanProperties other) {
        Map<String, Boolean> isEqual = Map.of(
                "witan.endpoints", endpoints.equals(other.endpoints),
                "witan.username", Objects.equals(username, other.username),
                "witan.password", Objects.equals(password, other.password),
                "witan.password-file", Objects.equals(passwordFile, other.passwordFile),
                "witan.ca-file", Objects.equals(caFile, other.caFile),
                "witan.cache-directory", Objects.equals(cacheDirectory, other.cacheDirectory));
        return isEqual.keySet().stream().filter(name -> !isEqual.get(name)).sorted().toList();
    }

    /** A record's own text would include the password. */
    @Override
    public String toString() {
        return "WitanProperties";
    }
}

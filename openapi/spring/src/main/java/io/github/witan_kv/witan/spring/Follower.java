package io.github.witan_kv.witan.spring;

import io.github.witan_kv.witan.AuthException;
import io.github.witan_kv.witan.CertificateException;
import io.github.witan_kv.witan.Client;
import io.github.witan_kv.witan.InvalidValueException;
import io.github.witan_kv.witan.NotFoundException;
import io.github.witan_kv.witan.Settings;
import io.github.witan_kv.witan.SettingsOptions;
import io.github.witan_kv.witan.SyntaxException;
import io.github.witan_kv.witan.UnavailableException;
import io.github.witan_kv.witan.WitanException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.commons.logging.Log;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.util.StringUtils;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/**
 * Follows one file or directory. It has a client of its own, because it exists before any bean
 * does, and because each error that the client reports then belongs to this import.
 */
final class Follower implements AutoCloseable {
    static final String WHERE_TO_SET = "Set the witan.* properties in the same document as"
            + " spring.config.import, in environment variables or on the command line";

    /** The library copies what a parser returns, which would lose Spring's origins, so it keeps text. */
    private static final String TEXT = "text";

    private static final String DOCUMENT = " (document #";

    final ImportResource resource;
    private final Log log;
    private final Client client;
    private final Settings settings;

    /** The version that Spring has read last. A newer one may have arrived since. */
    private volatile Settings.Version loaded;

    Follower(ImportResource resource, Log log, Runnable onChange) {
        this.resource = resource;
        this.log = log;
        client = resource.properties.clientBuilder().onError(this::report).build();
        try {
            settings = follow(new SettingsOptions().onChange(unused -> onChange.run()));
        } catch (WitanException | IOException e) {
            client.close();
            throw failure(e);
        }
        loaded = settings.version();
    }

    /** Returns the property sources of the last good version, from the lowest precedence up. */
    List<PropertySource<?>> load() {
        Settings.Version version = settings.version();
        loaded = version;
        List<PropertySource<?>> sources = new ArrayList<>();
        for (Map<String, ?> document : documents(version.snapshot())) {
            String name = resource + DOCUMENT + sources.size() + ")";
            sources.add(new OriginTrackedMapPropertySource(name, document, true));
        }
        // This empty source is active even if no document is. It keeps the import's place for new
        // documents, and shows ImportPostProcessor that a refresh has read the import.
        sources.add(new MapPropertySource(resource.location(), Map.of()));
        return sources;
    }

    /** Writes the version that Spring has read last to the cache, if there is one. */
    void saveLoaded() {
        loaded.save();
    }

    /** Writes the newest version to the cache, if there is one. */
    void saveNewest() {
        settings.version().save();
    }

    /** Reports whether a property source is one of this import's documents. */
    boolean owns(String sourceName) {
        return sourceName.startsWith(resource + DOCUMENT);
    }

    @Override
    public void close() {
        client.close();
    }

    private List<Map<String, ?>> documents(Map<String, Object> values) {
        if (resource.isDirectory()) {
            Consumer<String> onBinary = name ->
                    log.warn("Ignoring " + resource.key + name + ", because it is not UTF-8 text");
            return List.of(Documents.ofDirectory(values, onBinary));
        }
        return Documents.ofFile(resource.key, (String) values.getOrDefault(TEXT, ""));
    }

    private Settings follow(SettingsOptions defaults) throws IOException {
        SettingsOptions options = resource.mayBeMissing ? defaults.optional() : defaults.required();
        if (hasCacheDirectory()) {
            options = options.cache(prepareCacheFile()).saveManually();
        }
        if (resource.isDirectory()) {
            return client.settings(resource.key, options);
        }
        return client.settingsFile(resource.key, options.parse(this::check));
    }

    private Map<String, String> check(String text) throws SyntaxException {
        try {
            Documents.ofFile(resource.key, text);
        } catch (MarkedYAMLException e) {
            Mark mark = e.getProblemMark();
            if (mark == null) {
                throw e;
            }
            throw new SyntaxException(e, mark.getLine() + 1, mark.getColumn() + 1);
        }
        return Map.of(TEXT, text);
    }

    boolean hasCacheDirectory() {
        return StringUtils.hasLength(resource.properties.cacheDirectory());
    }

    /** The library makes the file private. Its name is a hash, because a key can be too long for one. */
    private Path prepareCacheFile() throws IOException {
        Path directory = Files.createDirectories(Path.of(resource.properties.cacheDirectory()));
        UUID hash = UUID.nameUUIDFromBytes(resource.location().getBytes(StandardCharsets.UTF_8));
        return directory.resolve(hash + ".json");
    }

    private void report(Exception error) {
        // Nothing is lost if an optional key is missing at the start, before settings is assigned.
        boolean isExpected = error instanceof NotFoundException && resource.mayBeMissing && settings == null;
        if (error instanceof IOException) {
            log.warn("Cannot use witan.cache-directory for " + resource + ": " + error);
        } else if (isExpected) {
            log.info(resource + " does not exist, and will be imported when it is created");
        } else {
            log.warn("Keeping the last good version of " + resource + ", if any: " + describe(error));
        }
    }

    private static String describe(Exception error) {
        return error instanceof WitanException ? error.getMessage() : error.toString();
    }

    private ImportException failure(Exception cause) {
        String subject = resource + " from " + String.join(",", client.endpoints());
        String message = "Cannot import " + subject + ": " + describe(cause) + ". " + cure(cause);
        return new ImportException(message, cause);
    }

    private String cure(Exception cause) {
        if (cause instanceof NotFoundException) {
            return "Create it with witanctl set or load, or import optional:" + resource;
        }
        if (cause instanceof InvalidValueException) {
            return "Correct the file, or revert the change with witanctl undo";
        }
        if (cause instanceof AuthException) {
            return "Check witan.username and witan.password or witan.password-file,"
                    + " that their ${placeholders} have values, and that the user may read the key. "
                    + WHERE_TO_SET;
        }
        if (cause instanceof CertificateException) {
            return "Set witan.ca-file to the cluster's ca.crt";
        }
        if (cause instanceof IOException) {
            return "Set witan.cache-directory to a directory that the service can write";
        }
        if (cause instanceof UnavailableException) {
            String cache = hasCacheDirectory()
                    ? "witan.cache-directory has no usable copy yet. "
                    : "To start during an outage, set witan.cache-directory. ";
            return "Check witan.endpoints and witan.ca-file. " + cache + WHERE_TO_SET;
        }
        return "Check the location in spring.config.import. If the cluster uses TLS, set witan.ca-file";
    }
}

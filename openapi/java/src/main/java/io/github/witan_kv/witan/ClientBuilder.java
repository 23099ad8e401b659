package io.github.witan_kv.witan;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;

/**
 * The options of a client. Without endpoints, it reads WITANCTL_ENDPOINTS, and only then also WITANCTL_USERNAME,
 * WITANCTL_PASSWORD_FILE or else WITANCTL_PASSWORD, and WITANCTL_CA_FILE. Without WITANCTL_ENDPOINTS, it uses
 * 127.0.0.1:2379.
 */
public final class ClientBuilder {
    private List<String> endpoints;
    private Credentials credentials;
    private Path caFile;
    private Path certFile;
    private Path keyFile;
    private SSLContext sslContext;
    private double timeout = 10;
    private Consumer<Exception> onError = Session::log;

    ClientBuilder() {}

    /** Sets the members' addresses, as HOST:PORT or as URLs. One string may list several, separated by commas. */
    public ClientBuilder endpoints(String... addresses) {
        endpoints = List.of(addresses);
        return this;
    }

    /**
     * Authenticates with a password.
     *
     * @throws IllegalArgumentException if the username is empty
     */
    public ClientBuilder credentials(String username, String password) {
        credentials = Credentials.of(checkUsername(username), Objects.requireNonNull(password, "password"));
        return this;
    }

    /**
     * Authenticates with the password in a file, instead of {@link #credentials}. The file is read now, and again when
     * a member refuses the password.
     *
     * @throws IllegalArgumentException if the username is empty
     * @throws AuthException if the file cannot be read, or is empty
     */
    public ClientBuilder passwordFile(String username, Path file) {
        credentials = Credentials.ofFile(checkUsername(username), Objects.requireNonNull(file, "file"));
        return this;
    }

    private static String checkUsername(String username) {
        if (username.isEmpty()) {
            throw new IllegalArgumentException("a password needs a username");
        }
        return username;
    }

    /** Trusts the certificates in a PEM file, instead of the JDK's. */
    public ClientBuilder caFile(Path file) {
        caFile = Objects.requireNonNull(file, "file");
        return this;
    }

    /** Authenticates with a certificate in PEM files. The key must be unencrypted PKCS#8, as witan cert writes it. */
    public ClientBuilder clientCertificate(Path certificate, Path key) {
        certFile = Objects.requireNonNull(certificate, "certificate");
        keyFile = Objects.requireNonNull(key, "key");
        return this;
    }

    /** Uses your own TLS context instead of PEM files. Host names are still checked. */
    public ClientBuilder sslContext(SSLContext context) {
        sslContext = Objects.requireNonNull(context, "context");
        return this;
    }

    /**
     * Sets how long one endpoint may take for an ordinary request. The default is 10 seconds. It does not limit a wait,
     * which has a timeout of its own.
     *
     * @throws IllegalArgumentException unless the duration is positive
     */
    public ClientBuilder timeout(Duration duration) {
        timeout = Time.positive(duration, "the timeout");
        return this;
    }

    /**
     * Receives the errors of background work, and those of your handlers and callbacks, which are otherwise logged. An
     * Error arrives as the cause of an ExecutionException. The callback runs on any thread, and must not block.
     */
    public ClientBuilder onError(Consumer<Exception> callback) {
        onError = Objects.requireNonNull(callback, "callback");
        return this;
    }

    /**
     * Creates the client. It sends no request.
     *
     * @throws IllegalArgumentException if an endpoint is malformed, or if there are both an SSLContext and PEM files
     * @throws CertificateException if a PEM file cannot be loaded
     * @throws AuthException if the file in WITANCTL_PASSWORD_FILE cannot be read, or is empty
     * @throws IllegalStateException if the system property jdk.httpclient.enableAllMethodRetry is set
     */
    public Client build() {
        if (sslContext != null && (caFile != null || certFile != null)) {
            throw new IllegalArgumentException("pass either an SSLContext or PEM files");
        }
        if (endpoints != null) {
            return build(String.join(",", endpoints), caFile, credentials);
        }
        if (variable("ENDPOINTS").isEmpty()) {
            return build("127.0.0.1:2379", caFile, credentials);
        }
        boolean usesCaVariable = caFile == null && !variable("CA_FILE").isEmpty();
        boolean hasIdentity = credentials != null || certFile != null;
        return build(variable("ENDPOINTS"), usesCaVariable ? Path.of(variable("CA_FILE")) : caFile, hasIdentity ? credentials : environmentCredentials());
    }

    private Client build(String addresses, Path trusted, Credentials login) {
        SSLContext tls = sslContext != null ? sslContext : Pem.context(trusted, certFile, keyFile);
        List<Endpoint> parsed = Arrays.stream(addresses.split(","))
                .filter(address -> !address.isBlank())
                .map(address -> new Endpoint(address.strip(), tls != null))
                .toList();
        if (parsed.isEmpty()) {
            throw new IllegalArgumentException("the list of endpoints is empty");
        }
        return new Client(new Session(parsed, tls, login, timeout, onError));
    }

    private static Credentials environmentCredentials() {
        String[] user = variable("USERNAME").split(":", 2);
        if (user[0].isEmpty()) {
            return null;
        }
        if (user.length == 2 && !user[1].isEmpty()) {
            return Credentials.of(user[0], user[1]);
        }
        String file = variable("PASSWORD_FILE");
        return file.isEmpty() ? Credentials.of(user[0], variable("PASSWORD")) : Credentials.ofFile(user[0], Path.of(file));
    }

    private static String variable(String name) {
        return System.getenv().getOrDefault("WITANCTL_" + name, "");
    }
}

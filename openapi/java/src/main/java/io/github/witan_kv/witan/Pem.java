package io.github.witan_kv.witan;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** Builds a TLS context from PEM files. */
final class Pem {
    private static final Pattern PKCS8 = Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]+)-----END PRIVATE KEY-----");
    private static final Pattern CERTIFICATE = Pattern.compile("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----");
    private static final Map<String, String> SIGNATURE_OF_KEY = Map.of("RSA", "SHA256withRSA", "EC", "SHA256withECDSA", "EdDSA", "EdDSA");
    private static final char[] NO_PASSWORD = {}; // the key store exists only in memory

    private Pem() {}

    /** Returns null if there are no files. */
    static SSLContext context(Path caFile, Path certFile, Path keyFile) {
        if (caFile == null && certFile == null) {
            return null;
        }
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(certFile == null ? null : identity(certFile, keyFile), caFile == null ? null : trust(caFile), null);
            return context;
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            List<Path> files = Arrays.stream(new Path[] {caFile, certFile, keyFile}).filter(Objects::nonNull).toList();
            throw new CertificateException("the certificates in " + files + " cannot be loaded: " + e);
        }
    }

    private static TrustManager[] trust(Path caFile) throws IOException, GeneralSecurityException {
        KeyStore store = emptyStore();
        for (Certificate certificate : certificates(caFile)) {
            store.setCertificateEntry("ca" + store.size(), certificate);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }

    private static KeyManager[] identity(Path certFile, Path keyFile) throws IOException, GeneralSecurityException {
        Certificate[] chain = certificates(certFile);
        Matcher block = PKCS8.matcher(Files.readString(keyFile, StandardCharsets.ISO_8859_1));
        if (!block.find()) {
            throw new IOException("the key must be unencrypted PKCS#8; convert it with openssl pkcs8 -topk8 -nocrypt");
        }
        PKCS8EncodedKeySpec encoded = new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(block.group(1)));
        PrivateKey key = KeyFactory.getInstance(chain[0].getPublicKey().getAlgorithm()).generatePrivate(encoded);
        checkPair(key, chain[0].getPublicKey());
        KeyStore store = emptyStore();
        store.setKeyEntry("client", key, NO_PASSWORD, chain);
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, NO_PASSWORD);
        return factory.getKeyManagers();
    }

    /** The JDK accepts any key, and the server's rejection of a wrong one looks like an outage. */
    private static void checkPair(PrivateKey key, PublicKey ofCertificate) throws IOException, GeneralSecurityException {
        String algorithm = SIGNATURE_OF_KEY.get(key.getAlgorithm());
        if (algorithm == null) {
            return;
        }
        byte[] message = {1};
        Signature signer = Signature.getInstance(algorithm);
        signer.initSign(key);
        signer.update(message);
        Signature verifier = Signature.getInstance(algorithm);
        verifier.initVerify(ofCertificate);
        verifier.update(message);
        if (!verifier.verify(signer.sign())) {
            throw new IOException("the key belongs to another certificate");
        }
    }

    /** Skips other blocks, because one file may hold both the certificate and its key. */
    private static Certificate[] certificates(Path file) throws IOException, GeneralSecurityException {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        List<Certificate> certificates = new ArrayList<>();
        Matcher block = CERTIFICATE.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
        while (block.find()) {
            certificates.add(factory.generateCertificate(new ByteArrayInputStream(Wire.bytes(block.group()))));
        }
        if (certificates.isEmpty()) {
            throw new IOException(file + " has no certificate in PEM format");
        }
        return certificates.toArray(Certificate[]::new);
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }
}

package io.github.witan_kv.witan;

import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;

/**
 * A TLS engine that keeps the JDK's HTTP client from preparing a request after a failed handshake.
 *
 * <p>That client counts as connected once it has read the application protocol, and it also reads it from an engine
 * that was closed during the handshake. It has no keys to send the request then, but RequestBody would count it as
 * sent, and a write would not move on to the next endpoint. So getApplicationProtocol throws in that case.
 */
final class GuardedEngine extends SSLEngine {
    /**
     * A failure after the first handshake, with a protocol before TLS 1.3. Even if it concerns a certificate, a write
     * may have been applied, because a proxy can pass the write on and then begin a second handshake.
     */
    static final class LateFailure extends SSLException {
        private static final long serialVersionUID = 1;

        LateFailure(SSLException cause) {
            super(cause.getMessage(), cause);
        }
    }

    private static final String BEFORE_HANDSHAKE = "SSL_NULL_WITH_NULL_NULL"; // see SSLEngine.getSession

    private final SSLEngine engine;
    // Guarded by this, so that no thread finds the engine closed before the reason is known.
    private SSLException firstFailure;

    GuardedEngine(SSLEngine engine) {
        super(engine.getPeerHost(), engine.getPeerPort());
        this.engine = engine;
    }

    @Override
    public synchronized String getApplicationProtocol() {
        if (isEstablished()) {
            return engine.getApplicationProtocol();
        }
        // The caller may get this exception instead of the first one, which tells a bad certificate from an outage.
        throw new UncheckedIOException(firstFailure != null ? firstFailure : new SSLHandshakeException("the connection has ended"));
    }

    @Override
    public synchronized SSLEngineResult wrap(ByteBuffer[] sources, int offset, int length, ByteBuffer target) throws SSLException {
        try {
            return engine.wrap(sources, offset, length, target);
        } catch (SSLException e) {
            throw failed(e);
        }
    }

    @Override
    public synchronized SSLEngineResult unwrap(ByteBuffer source, ByteBuffer[] targets, int offset, int length) throws SSLException {
        try {
            return engine.unwrap(source, targets, offset, length);
        } catch (SSLException e) {
            throw failed(e);
        }
    }

    /** Notes a failure, and returns the exception to throw for it. */
    private SSLException failed(SSLException failure) {
        if (firstFailure == null) {
            firstFailure = failure;
        }
        boolean canRenegotiate = isEstablished() && !engine.getSession().getProtocol().equals("TLSv1.3");
        return canRenegotiate ? new LateFailure(failure) : failure;
    }

    private boolean isEstablished() {
        return !engine.getSession().getCipherSuite().equals(BEFORE_HANDSHAKE);
    }

    // The rest only forwards. The inherited setSSLParameters would drop the check of the host name.

    @Override
    public SSLParameters getSSLParameters() {
        return engine.getSSLParameters();
    }

    @Override
    public void setSSLParameters(SSLParameters parameters) {
        engine.setSSLParameters(parameters);
    }

    @Override
    public Runnable getDelegatedTask() {
        return engine.getDelegatedTask();
    }

    @Override
    public void beginHandshake() throws SSLException {
        engine.beginHandshake();
    }

    @Override
    public SSLEngineResult.HandshakeStatus getHandshakeStatus() {
        return engine.getHandshakeStatus();
    }

    @Override
    public SSLSession getSession() {
        return engine.getSession();
    }

    @Override
    public SSLSession getHandshakeSession() {
        return engine.getHandshakeSession();
    }

    @Override
    public void closeInbound() throws SSLException {
        engine.closeInbound();
    }

    @Override
    public boolean isInboundDone() {
        return engine.isInboundDone();
    }

    @Override
    public void closeOutbound() {
        engine.closeOutbound();
    }

    @Override
    public boolean isOutboundDone() {
        return engine.isOutboundDone();
    }

    @Override
    public String[] getSupportedCipherSuites() {
        return engine.getSupportedCipherSuites();
    }

    @Override
    public String[] getEnabledCipherSuites() {
        return engine.getEnabledCipherSuites();
    }

    @Override
    public void setEnabledCipherSuites(String[] suites) {
        engine.setEnabledCipherSuites(suites);
    }

    @Override
    public String[] getSupportedProtocols() {
        return engine.getSupportedProtocols();
    }

    @Override
    public String[] getEnabledProtocols() {
        return engine.getEnabledProtocols();
    }

    @Override
    public void setEnabledProtocols(String[] protocols) {
        engine.setEnabledProtocols(protocols);
    }

    @Override
    public boolean getUseClientMode() {
        return engine.getUseClientMode();
    }

    @Override
    public void setUseClientMode(boolean isClient) {
        engine.setUseClientMode(isClient);
    }

    @Override
    public boolean getNeedClientAuth() {
        return engine.getNeedClientAuth();
    }

    @Override
    public void setNeedClientAuth(boolean isNeeded) {
        engine.setNeedClientAuth(isNeeded);
    }

    @Override
    public boolean getWantClientAuth() {
        return engine.getWantClientAuth();
    }

    @Override
    public void setWantClientAuth(boolean isWanted) {
        engine.setWantClientAuth(isWanted);
    }

    @Override
    public boolean getEnableSessionCreation() {
        return engine.getEnableSessionCreation();
    }

    @Override
    public void setEnableSessionCreation(boolean isEnabled) {
        engine.setEnableSessionCreation(isEnabled);
    }
}

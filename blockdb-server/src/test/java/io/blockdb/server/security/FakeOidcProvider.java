package io.blockdb.server.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.JSONObjectUtils;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** A provider of OpenID Connect on loopback that signs whatever a test wants. */
public final class FakeOidcProvider implements AutoCloseable {
    final Map<String, String> discovery = new ConcurrentHashMap<>();
    final AtomicInteger fetches = new AtomicInteger();
    volatile ECKey key = newKey();

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String issuer = "http://127.0.0.1:" + server.getAddress().getPort();

    public FakeOidcProvider() throws IOException, JOSEException {
        discovery.putAll(Map.of("issuer", issuer, "jwks_uri", issuer + "/keys"));
        serve("/.well-known/openid-configuration", () -> JSONObjectUtils.toJSONString(discovery));
        serve("/keys", () -> {
            fetches.incrementAndGet();
            return new JWKSet(key).toString();
        });
        server.start();
    }

    private void serve(String path, Supplier<String> answer) {
        server.createContext(path, exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write(answer.get().getBytes(UTF_8));
            }
        });
    }

    static ECKey newKey() throws JOSEException {
        return new ECKeyGenerator(Curve.P_256).keyIDFromThumbprint(true).generate();
    }

    public String issuer() {
        return issuer;
    }

    /** The settings of a server that trusts this provider. */
    public Map<String, String> settings() {
        return Map.of("auth.enabled", "true", "auth.oidc.issuer", issuer, "auth.oidc.audience", "urn:blockdb");
    }

    public JWTClaimsSet.Builder claims(String subject, Instant end) {
        return new JWTClaimsSet.Builder()
                .issuer(issuer)
                .audience("urn:blockdb")
                .subject(subject)
                .claim("exp", end.getEpochSecond());
    }

    public String token(JWTClaimsSet.Builder claims) throws JOSEException {
        return token(claims, "at+jwt", key);
    }

    static String token(JWTClaimsSet.Builder claims, String type, ECKey signer) throws JOSEException {
        JWSHeader header = new JWSHeader.Builder(JWSAlgorithm.ES256)
                .type(new JOSEObjectType(type))
                .keyID(signer.getKeyID())
                .build();
        SignedJWT token = new SignedJWT(header, claims.build());
        token.sign(new ECDSASigner(signer));
        return token.serialize();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}

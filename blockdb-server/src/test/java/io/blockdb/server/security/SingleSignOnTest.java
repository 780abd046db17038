package io.blockdb.server.security;

import static io.blockdb.server.http.ShardedServers.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import io.blockdb.access.Identity;
import io.blockdb.access.Principal;
import io.blockdb.db.Options;
import io.blockdb.db.Principals;
import io.blockdb.db.RefusedException;
import io.blockdb.db.duty.Duties;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.EmbeddedNode;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Which tokens of a provider are accepted, and what the ledger keeps about their owners. */
class SingleSignOnTest {
    private static final String SUBJECT = "ada@example.org";

    @TempDir
    private Path directory;

    private final Duties duties = new Duties();
    private volatile Instant now = Instant.parse("2030-01-01T00:00:00Z");
    private FakeOidcProvider provider;
    private ServerConfig config;
    private EmbeddedNode node;
    private CallerAuthenticator authenticator;
    private Principal ada;

    @BeforeEach
    void start() throws Exception {
        provider = new FakeOidcProvider();
        config = config(Map.of("auth.passwords", "false"));
        node = EmbeddedNode.open(directory, Options.defaults().withSegmentSize(1 << 20), "node1", "127.0.0.1:0");
        ada = node.principals().addSignOn(new Identity(provider.issuer(), SUBJECT, "Ada Lovelace"), List.of(), "");
        authenticator = new CallerAuthenticator(config, node, () -> now);
        authenticator.start(duties);
        await("the keys are known", () -> authenticator.provider() != null);
    }

    @AfterEach
    void stop() throws IOException {
        duties.stop();
        provider.close();
        node.close();
    }

    private ServerConfig config(Map<String, String> changes) {
        Map<String, String> all = new HashMap<>(provider.settings());
        all.putAll(changes);
        return ServerConfig.of(all);
    }

    private JWTClaimsSet.Builder claims() {
        return provider.claims(SUBJECT, now.plusSeconds(3600));
    }

    private static RequestMetadata request(String token) {
        return new RequestMetadata("r", "GET", "/", "127.0.0.1", "Bearer " + token);
    }

    private Caller admit(String token) throws IOException {
        return authenticator.admit(request(token), true);
    }

    private static void assertFails(Class<? extends Exception> type, String reason, Executable call) {
        String message = assertThrows(type, call, reason).getMessage();
        assertTrue(message.contains(reason), message);
    }

    private void assertRefused(String reason, String token) {
        assertFails(UnauthorizedException.class, reason, () -> admit(token));
    }

    private String untyped(JWTClaimsSet.Builder claims) throws Exception {
        return FakeOidcProvider.token(claims, "JWT", provider.key);
    }

    @Test
    void onlyTheProvidersAccessTokensForThisAudienceAreAccepted() throws Exception {
        assertEquals(ada, admit(provider.token(claims())).principal());
        assertEquals(
                ada,
                admit(untyped(claims().claim("scope", "db").audience(List.of("other", "urn:blockdb"))))
                        .principal());

        assertRefused("not a signed", new PlainJWT(claims().build()).serialize());
        assertRefused("not a signed", "eyJ..");
        SignedJWT withPublicKey = new SignedJWT(new JWSHeader(JWSAlgorithm.HS256), claims().build());
        withPublicKey.sign(new MACSigner(provider.key.toPublicKey().getEncoded()));
        assertRefused("RSA or ECDSA", withPublicKey.serialize());
        ECKey sameId = new ECKey.Builder(FakeOidcProvider.newKey())
                .keyID(provider.key.getKeyID())
                .build();
        assertRefused("no known key", FakeOidcProvider.token(claims(), "at+jwt", sameId));
        assertRefused("another issuer", provider.token(claims().issuer(provider.issuer() + "/")));
        assertRefused("another audience", provider.token(claims().audience("urn:mail")));
        assertRefused("an ID token", untyped(claims()));
        assertRefused("an ID token", untyped(claims().claim("scope", "db").claim("at_hash", "x")));
        assertRefused("an ID token", untyped(claims().claim("scope", "db").claim("typ", "Refresh")));
        assertRefused("sub or exp", provider.token(claims().claim("exp", null)));
        assertRefused("not valid yet", provider.token(claims().claim("nbf", now.getEpochSecond() + 61)));
        assertRefused("bound to a key", provider.token(claims().claim("cnf", Map.of("jkt", "x"))));
        assertRefused("no principal", provider.token(claims().subject("eve")));

        node.principals().addSignOn(new Identity("https://other.example.org", "eve", "Eve"), List.of(), "");
        assertRefused("no principal", provider.token(claims().subject("eve")));
    }

    @Test
    void aStreamEndsWithItsToken() throws Exception {
        String token = provider.token(claims());
        Caller caller = admit(token);
        AccessGuard stream = authenticator.guard(request(token), caller, Runnable::run);
        assertEquals(now.plusSeconds(3600).toEpochMilli(), authenticator.tokenEndMillis(caller, token));
        assertTrue(stream.isAdmitted());
        now = now.plusSeconds(3600);
        assertFalse(stream.isAdmitted());
        assertRefused("has expired", token);
    }

    @Test
    void unknownKeysCauseOneFetchAndAWithdrawnKeyEndsItsTokens() throws Exception {
        String old = provider.token(claims());
        assertEquals(ada, admit(old).principal());
        provider.key = FakeOidcProvider.newKey();
        String next = provider.token(claims());
        for (int i = 0; i < 500; i++) {
            assertRefused("no known key", next);
        }
        now = now.plusSeconds(10);
        assertRefused("no known key", FakeOidcProvider.token(claims(), "at+jwt", FakeOidcProvider.newKey()));
        await("the new key is known", () -> authenticator.provider().keys().containsJWK(provider.key));

        assertEquals(ada, admit(next).principal());
        assertRefused("no known key", old);
        assertEquals(2, provider.fetches.get());
    }

    @Test
    void withoutTheProviderAndWithoutPasswordsApiTokensStillWork() throws Exception {
        provider.close();
        assertEquals(ada, admit(provider.token(claims())).principal());
        authenticator = new CallerAuthenticator(config, node, () -> now);

        assertThrows(UnavailableException.class, () -> admit(provider.token(claims())));
        assertEquals(
                ada,
                admit(node.principals().createToken(ada.id(), "", 0, "").text().reveal())
                        .principal());
        assertFails(
                UnauthorizedException.class,
                "accepts no passwords",
                () -> authenticator.login(request(""), "root", "password"));
    }

    @Test
    void aRemovalErasesNameAndSubject() throws Exception {
        Principals principals = node.principals();
        assertFails(RefusedException.class, "this name", () -> principals.add("Ada Lovelace", List.of(), ""));
        assertFails(
                RefusedException.class,
                "this subject",
                () -> principals.addSignOn(new Identity(provider.issuer(), SUBJECT, "Ada"), List.of(), ""));
        String token = provider.token(claims());
        Caller caller = admit(token);
        assertFalse(Directories.filesWith(directory, SUBJECT).isEmpty());

        principals.remove(ada.id(), "");

        assertNull(authenticator.reauthenticate(request(token), caller));
        assertEquals("sso-" + ada.id(), principals.find(ada.id()).name());
        assertEquals(List.of(), Directories.filesWith(directory, SUBJECT));
        assertEquals(List.of(), Directories.filesWith(directory, "Lovelace"));
        assertTrue(node.database().verify((done, total, blocks) -> {}).valid());
    }

    @Test
    void aProviderWithoutTlsOrWithAnotherNameIsRefused() {
        for (String issuer : List.of("http://login.example.org", "http://127.0.0.1.example.org", "login.example.org")) {
            assertFails(IllegalArgumentException.class, "https://", () -> config(Map.of("auth.oidc.issuer", issuer)));
        }
        assertFails(
                IllegalArgumentException.class,
                "ID tokens",
                () -> config(Map.of("auth.oidc.client_id", "urn:blockdb")));
        assertFails(IllegalArgumentException.class, "auth.enabled", () -> config(Map.of("auth.enabled", "false")));
        assertFails(IOException.class, "calls itself", () -> OidcProvider.fetch(provider.issuer() + "/"));
        provider.discovery.put("jwks_uri", directory.toUri().toString());
        assertFails(IOException.class, "must use https://", () -> OidcProvider.fetch(provider.issuer()));
    }
}

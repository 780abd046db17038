package io.blockdb.server.security;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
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
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Identity;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.ConflictException;
import io.blockdb.db.Options;
import io.blockdb.db.Principals;
import io.blockdb.db.RefusedException;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.duty.Duties;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.EmbeddedNode;
import io.blockdb.server.node.EmbeddedNodes;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Which tokens of a provider are accepted, and what the ledger keeps about their owners. */
class SingleSignOnTest {
    private static final String SUBJECT = "ada@example.org";

    private static final TableName INVOICES = TableName.of("invoices");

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
        node = EmbeddedNodes.open(directory, Options.defaults().withSegmentSize(1 << 20), "node1", "127.0.0.1:0");
        ada = node.principals().addSignOn(new Identity(provider.issuer(), SUBJECT, "Ada Lovelace"), List.of(), "");
        authenticator = new CallerAuthenticator(config, node, () -> now, () -> now);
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
    @Tag("gate")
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
        authenticator = new CallerAuthenticator(config, node, () -> now, () -> now);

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

    private Principal group(String value, Grant... grants) throws IOException {
        return node.principals().addGroup(value, new Group(provider.issuer(), "groups", value), List.of(grants), "");
    }

    private String member(String subject, String name, String... groups) throws Exception {
        return provider.token(claims().subject(subject).claim("name", name).claim("groups", List.of(groups)));
    }

    @Test
    void theFirstLoginWithAGrantedGroupAddsOnePrincipalWithoutGrants() throws Exception {
        group("finance", Grant.of(Role.WRITER, INVOICES));
        group("readers", Grant.of(Role.READER));
        group("idle");
        node.principals()
                .addGroup(
                        "foreign",
                        new Group("https://other.example.org", "groups", "admins"),
                        List.of(Grant.of(Role.ADMIN)),
                        "");
        long entries = node.database().snapshot().sequence();
        assertRefused("none of its groups", member("bob", "Bob", "idle", "admins", "Finance", "financ"));
        assertEquals(entries, node.database().snapshot().sequence());

        String token = member("bob", "Bob", "finance", "readers", "admins");
        assertTrue(authenticator.isSlow("Bearer " + token));
        Caller bob = admit(token);

        assertFalse(authenticator.isSlow("Bearer " + token));
        assertEquals(Principal.of(bob.id(), "Bob", List.of()), bob.principal());
        assertEquals(List.of(Grant.of(Role.READER), Grant.of(Role.WRITER, INVOICES)), bob.grants());
        assertTrue(bob.mayWrite(INVOICES)
                && bob.mayWriteAny()
                && bob.mayRead(INVOICES)
                && bob.receiptRights().readsAll());
        assertFalse(bob.mayWrite(TableName.DEFAULT) || bob.mayAudit() || bob.isAdmin());

        Caller left = admit(member("bob", "Bob"));
        assertEquals(bob.id(), left.id());
        assertEquals(List.of(), left.grants());
        assertEquals(
                List.of(),
                admit(node.principals().createToken(bob.id(), "", 0, "").text().reveal())
                        .grants());
        assertTrue(admit(token).mayWrite(INVOICES), "the older token keeps its groups");
        assertTrue(admit(member(SUBJECT, "Ada", "finance")).mayWrite(INVOICES), "a principal that an admin has added");
    }

    @Test
    void aClaimMayBeNestedOrHaveDotsOrOneValue() throws Exception {
        for (String claim :
                List.of("realm_access.roles", "https://example.org/groups", "https://a.b/c.apps.x.y.roles")) {
            node.principals()
                    .addGroup(
                            "g" + claim.length(),
                            new Group(provider.issuer(), claim, "a:b"),
                            List.of(Grant.of(Role.AUDITOR)),
                            "");
        }
        assertTrue(admit(provider.token(claims().claim("realm_access", Map.of("roles", List.of("a:b")))))
                .mayAudit());
        assertTrue(admit(provider.token(claims().claim("https://example.org/groups", "a:b")))
                .mayAudit());
        assertTrue(admit(provider.token(claims().claim(
                                "https://a.b/c", Map.of("apps", Map.of("x.y", Map.of("roles", "a:b"))))))
                .mayAudit());
        assertFalse(admit(provider.token(claims().claim("realm_access", "a:b").claim("roles", "a:b")))
                .mayAudit());
    }

    @Test
    void aChangeOfAGroupCountsForRequestsUnderWay() throws Exception {
        Principal finance = group("finance", Grant.of(Role.WRITER));
        String token = member("bob", "Bob", "finance");
        AccessGuard guard = authenticator.guard(request(token), admit(token), Runnable::run);
        WriteBatch checked = new WriteBatch()
                .put(INVOICES, new byte[] {1}, new byte[0])
                .withConditions(guard.rights().basis());

        node.principals().changeGrants(finance.id(), List.of(Grant.of(Role.READER)), finance.grants(), "");

        assertThrows(ConflictException.class, () -> node.database().write(checked));
        assertEquals(List.of(Grant.of(Role.READER)), guard.now().grants());
        node.principals().remove(finance.id(), "");
        assertEquals(List.of(), guard.now().grants());
    }

    @Test
    void aTokenFromBeforeARemovalAddsNoPrincipal() throws Exception {
        group("finance", Grant.of(Role.READER));
        JWTClaimsSet.Builder bob = claims().subject("bob").claim("groups", "finance");
        String undated = provider.token(bob);
        Caller first = admit(undated);
        node.principals().remove(node.principals().add("program", List.of(), "").id(), "");
        admit(member("eve", "Eve", "finance"));

        long second = node.principals().remove(first.id(), "").timestamp() / 1_000_000;

        assertRefused("get a new token", undated);
        assertRefused("get a new token", provider.token(bob.claim("iat", second)));
        String later = provider.token(bob.claim("iat", second + 1));
        assertNull(authenticator.reauthenticate(request(later), first));
        assertNull(node.principals().byIdentity(provider.issuer(), "bob"));
        assertNotEquals(first.id(), admit(later).id());
    }

    @Test
    void anOldTokenStaysRefusedWhenItsPersonComesBack() throws Exception {
        group("admins", Grant.of(Role.ADMIN));
        group("readers", Grant.of(Role.READER));
        JWTClaimsSet.Builder bob = claims().subject("bob").claim("iat", 1);
        String old = provider.token(bob.claim("groups", "admins"));
        Caller eve = admit(member("eve", "Eve", "readers"));
        long second = node.principals().remove(admit(old).id(), "").timestamp() / 1_000_000;

        admit(provider.token(bob.claim("groups", "readers").claim("iat", second + 1)));

        assertRefused("get a new token", old);
        assertRefused("get a new token", old); // Now it is cached.
        assertEquals(
                eve.id(),
                admit(member("eve", "Eve with another token", "readers")).id());
    }

    @Test
    void aChosenNameDoesNotReadAsAnotherAuthor() throws Exception {
        group("all", Grant.of(Role.AUDITOR));
        String shop = node.principals().add("shop", List.of(), "").id();
        for (String name : List.of(
                "ann, through shop",
                "ann,\u00a0thr\u200bough shop",
                "shop (" + shop + ")",
                "shop/ann",
                "/ann",
                "shop\u200b",
                "shop\u00a0",
                "\uff53hop")) {
            String subject = "s" + name.hashCode();
            assertEquals(
                    subject, admit(member(subject, name, "all")).principal().name(), name);
        }
        for (String name : List.of("Meier, Zoë (FI/CO)", "shopper", "0123456789abcdef".repeat(2))) {
            assertEquals(
                    name,
                    admit(member("s" + name.hashCode(), name, "all"))
                            .principal()
                            .name());
        }
    }

    @Test
    void peopleShareNamesButPassForNoOtherPrincipal() throws Exception {
        group("all", Grant.of(Role.AUDITOR));
        Principal root = node.principals().add("root", List.of(Grant.of(Role.ADMIN)), "");
        Caller namesake = admit(member("18", "Ada Lovelace", "all"));
        assertEquals(ada.name(), namesake.principal().name());
        for (String name : List.of("root", "all", root.id(), "a:b", " ", "x".repeat(129))) {
            String subject = "s" + name.hashCode();
            assertEquals(
                    subject, admit(member(subject, name, "all")).principal().name(), name);
        }
        for (Principal each : List.of(ada, namesake.principal())) {
            char[] password = ("password " + each.id()).toCharArray();
            node.principals().setPassword(each.id(), password, 1, "");
            assertEquals(
                    each, node.principals().byPassword(ada.name(), password, 1).principal());
        }

        String token =
                node.principals().createToken(root.id(), "", 0, "").text().reveal();
        GuardedPrincipals asAdmin =
                authenticator.guard(request(token), admit(token), Runnable::run).principals();
        GuardedPrincipals asAuditor = authenticator
                .guard(request(member("18", "", "all")), namesake, Runnable::run)
                .principals();
        assertFails(RefusedException.class, "2 principals have the name", () -> asAdmin.createToken(ada.name(), "", 0));
        assertEquals(
                8,
                asAdmin.list().stream()
                        .filter(account -> account.identity() != null)
                        .count());
        assertTrue(asAuditor.list().stream().allMatch(account -> account.identity() == null));
        assertTrue(node.database().verify((done, total, blocks) -> {}).valid());
    }

    @Test
    @Tag("gate")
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

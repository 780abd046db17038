package io.blockdb.server.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.EvidenceChecker;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.Verdict;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.Signer;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.ShardedServers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Evidence files from running servers. */
@Tag("gate")
public class EvidenceRouteTest {
    private static final String PATH = "/api/v1/evidence?table=";
    private static final Map<String, String> AUTH = Map.of("auth.enabled", "true");

    @TempDir
    private Path temp;

    private static String data(RunningServer server, String query, String... headers) throws Exception {
        return data(server.get(PATH + query, headers));
    }

    private static String data(RunningServer.Answer answer) throws Exception {
        assertEquals(200, answer.status(), answer::toString);
        assertTrue(answer.header("Content-Disposition").startsWith("attachment"));
        return EvidencePage.open(answer.body().getBytes(UTF_8)).data();
    }

    /** Checks the file of a table with two shards. Each key of the cluster is a signer. */
    public static Evidence hasAllShards(RunningServer server, String table, int revisions, int threshold)
            throws Exception {
        String data = data(server, table);
        List<Signer> signers = EvidenceChecker.checkWithOwnKeys(data).parts().stream()
                .flatMap(part -> part.beginning().keys().stream())
                .map(Signer::of)
                .toList();
        Evidence evidence = EvidenceChecker.check(data, signers, threshold);
        assertEquals(revisions, evidence.revisions().size());

        String answer = data(server.post(PATH + table + "&version=4&question=log&kind=added,changed,deleted", ""));
        Evidence answered = EvidenceChecker.check(answer, signers, threshold);
        assertEquals(
                revisions,
                answered.answer().periods().stream()
                        .mapToLong(period -> period.count().writes())
                        .sum());
        assertEquals(
                evidence.complete() ? Verdict.Mark.TICK : Verdict.Mark.SIGNED,
                Verdict.of(answered, Map.of()).mark());
        String first = data.substring(0, data.lastIndexOf("{\"evidence\""));
        String later = data(server, table);
        for (String changed : List.of(first, first + later.substring(later.lastIndexOf("{\"evidence\"")))) {
            assertThrows(ProofException.class, () -> EvidenceChecker.check(changed, signers, threshold));
        }
        return evidence;
    }

    private static String bearer(BlockDb db, String name, Grant grant) throws IOException {
        String id = db.principals().add(name, List.of(grant), "").id();
        return "Authorization: Bearer "
                + db.principals().createToken(id, "test", 0, "").text().reveal();
    }

    private record Callers(String admin, String auditor, String reader, String stranger) {}

    private static Callers callers(Path directory) throws IOException {
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            return new Callers(
                    bearer(db, "the-admin", Grant.of(Role.ADMIN)),
                    bearer(db, "auditor", Grant.of(Role.AUDITOR)),
                    bearer(db, "reader", Grant.of(Role.READER, TableName.of("t"))),
                    bearer(db, "stranger", Grant.of(Role.READER, TableName.DEFAULT)));
        }
    }

    private static void eachGetsWhatItMaySee(RunningServer server, Callers as, String key) throws Exception {
        server.post(
                "/api/v1/tables",
                "{\"name\":\"t\",\"policy\":\"versioned\",\"erasable\":true,\"proved\":true}",
                as.admin);
        server.post("/api/v1/put", "{\"table\":\"t\",\"key\":\"" + key + "\",\"value\":\"a secret\"}", as.admin);
        server.post("/api/v1/erase", "{\"table\":\"t\",\"key\":\"" + key + "\",\"reason\":\"asked\"}", as.admin);
        server.post("/api/v1/put", "{\"table\":\"t\",\"key\":\"" + key + "\",\"value\":\"120 EUR\"}", as.admin);
        for (String query : List.of("t", "t&key=" + key, "t&version=4", "t&version=4&key=" + key)) {
            for (String caller : List.of(as.admin, as.auditor, as.reader)) {
                String data = data(server, query, caller);
                Evidence evidence = EvidenceChecker.checkWithOwnKeys(data);
                assertTrue(evidence.complete());
                assertEquals(query.contains("version"), evidence.recording() != null);
                assertEquals(2, evidence.revisions().size());
                assertFalse(data.contains("secret"));
                assertEquals(!caller.equals(as.auditor), data.contains("120 EUR"));
                assertEquals(!caller.equals(as.reader), data.contains("the-admin"));
                // A reader needs the receipt of the erasure too, but does not get its reason.
                assertEquals(
                        !caller.equals(as.reader),
                        evidence.revisions().get(0).erasure().value() != null);
            }
        }
        questionsShowNoMore(server, as);
        String without = data(server, "t&without_completeness=true", as.reader);
        assertEquals(2, EvidenceChecker.checkWithOwnKeys(without).revisions().size());
        assertFalse(without.contains("{\"state\""));
        assertEquals(403, server.get(PATH + "t", as.stranger).status());
        assertEquals(403, server.get(PATH + "nowhere", as.stranger).status());
        assertEquals(400, server.get(PATH + "_credentials", as.admin).status());
    }

    private static void questionsShowNoMore(RunningServer server, Callers as) throws Exception {
        for (String caller : List.of(as.admin, as.auditor, as.reader)) {
            String data = data(server.post(PATH + "t&version=4&question=log", "", caller));
            assertTrue(EvidenceChecker.checkWithOwnKeys(data).complete());
            assertEquals(!caller.equals(as.auditor), data.contains("120 EUR"));
            assertEquals(!caller.equals(as.reader), data.contains("the-admin"));
        }
        for (String question : List.of("find", "diff&where=a%3D1", "log&changed_field=a", "diff&sum=a")) {
            assertEquals(
                    403,
                    server.post(PATH + "t&question=" + question, "", as.auditor).status());
        }
        // A reader cannot look the name up, so its file would clear the admin.
        String byAdmin = PATH + "t&question=diff&author=the-admin";
        assertEquals(
                2,
                EvidenceChecker.checkWithOwnKeys(data(server.post(byAdmin, "", as.auditor)))
                        .revisions()
                        .size());
        assertEquals(400, server.post(byAdmin, "", as.reader).status());
        assertEquals(
                403,
                server.post(PATH + "nowhere&question=diff", "", as.stranger).status());
    }

    @Test
    void aFileHasOnlyWhatItsCallerMaySee() throws Exception {
        Callers as = callers(temp);
        try (RunningServer server = new RunningServer(temp, AUTH)) {
            eachGetsWhatItMaySee(server, as, "k");
        }
    }

    @Test
    @Tag("full")
    void evidenceObeysPermissionsInAShardWithoutThePrincipals() throws Exception {
        Callers as = callers(temp.resolve("node0"));
        try (ShardedServers cluster = new ShardedServers(temp, 2, AUTH)) {
            eachGetsWhatItMaySee(cluster.member(0), as, cluster.key("t", "k", 1));
        }
    }
}

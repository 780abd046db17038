package io.blockdb.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.LedgerKey;
import io.blockdb.db.copies.FormerBackups;
import io.blockdb.server.backup.BackupTask;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.service.BlockRef;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;

/**
 * Produces warnings about copies of an erased value that the storage engine cannot detect: in other members' quarantine
 * directories, on former members, and in former continuous backups.
 *
 * <p>Threading: thread-safe.
 */
final class RemainingCopies {
    /**
     * The prefix of the request and of the response that members exchange about remaining copies. In a request, it is
     * followed by the shard, a space, and the timestamp of the value's block. In a response, it is followed by one line
     * per copy, which begins with the kind of copy. Older releases fail to parse the request.
     */
    private static final String TOPIC = "remaining-copies?";

    private static final String QUARANTINE = "quarantine ";
    private static final String BACKUP = "backup ";
    private static final long RESPONSE_TIMEOUT_SECONDS = 3;

    private final Node node;
    private final BackupTask continuous;

    RemainingCopies(Node node, BackupTask continuous) {
        this.node = node;
        this.continuous = continuous;
        node.answerAbout(TOPIC, request -> Task.later(ForkJoinPool.commonPool(), () -> respond(request)));
    }

    /**
     * Returns a warning for each location that may still hold an erased value. Members that do not respond are omitted,
     * because the erasure's report already names them.
     *
     * @param written the block of the oldest erased value
     */
    List<String> warnings(int shard, BlockRef written) throws IOException {
        List<String> warnings = new ArrayList<>();
        Map<String, Set<String>> membersByUrl = new TreeMap<>();
        for (String url : continuous.formerLocations(written.timestamp())) {
            membersByUrl.computeIfAbsent(url, any -> new TreeSet<>()).add(node.nodeId());
        }
        queryMembers(shard, written).forEach((member, response) -> {
            List<String> lines = response.join();
            List<String> files = after(QUARANTINE, lines);
            if (!files.isEmpty()) {
                warnings.add("member '" + member + "' may have the value in " + files.get(0)
                        + (files.size() == 1 ? "" : " and " + (files.size() - 1) + " more in its quarantine")
                        + ". Delete those files there");
            }
            for (String url : after(BACKUP, lines)) {
                membersByUrl.computeIfAbsent(url, any -> new TreeSet<>()).add(member);
            }
        });
        for (String member : formerMembers(shard, written)) {
            warnings.add(
                    "the former member '" + member + "' gets no erasures. If its directory still exists, delete it");
        }
        membersByUrl.forEach((url, members) ->
                warnings.add(FormerBackups.warning(url, continuous.location()) + " on " + String.join(", ", members)));
        return warnings;
    }

    private static List<String> after(String kind, List<String> lines) {
        return lines.stream()
                .filter(line -> line.startsWith(kind))
                .map(line -> line.substring(kind.length()))
                .toList();
    }

    /**
     * Returns the former members that may have a copy of a value. They are found through their retired signing keys,
     * because a member's key is retired when it leaves. A member that left before the value was written never had it.
     */
    private Set<String> formerMembers(int shard, BlockRef written) throws IOException {
        List<LedgerKey> keys = node.ledger(shard).database().keys();
        Set<String> former = new TreeSet<>();
        keys.stream().filter(key -> key.retiredAtHeight() >= written.height()).forEach(key -> former.add(key.node()));
        keys.stream().filter(LedgerKey::active).forEach(key -> former.remove(key.node()));
        node.cluster().members().forEach(member -> former.remove(member.id()));
        return former;
    }

    private Map<String, CompletableFuture<List<String>>> queryMembers(int shard, BlockRef written) {
        byte[] request = (TOPIC + shard + " " + written.timestamp()).getBytes(UTF_8);
        Map<String, CompletableFuture<List<String>>> responses = new TreeMap<>();
        for (ClusterStatus.Member member : node.cluster().members()) {
            if (!member.id().equals(node.nodeId()) && !member.state().equals("Unreachable")) {
                responses.put(
                        member.id(),
                        node.ask(member.id(), request)
                                .handle((response, failure) -> response == null ? "" : new String(response, UTF_8))
                                .completeOnTimeout("", RESPONSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                                .thenApply(text ->
                                        text.startsWith(TOPIC) ? text.lines().toList() : List.of()));
            }
        }
        return responses;
    }

    private byte[] respond(byte[] request) throws IOException {
        String[] words = new String(request, UTF_8).substring(TOPIC.length()).split(" ", -1);
        List<String> lines = new ArrayList<>(List.of(TOPIC));
        quarantined(Integer.parseInt(words[0])).forEach(file -> lines.add(QUARANTINE + file));
        continuous.formerLocations(Long.parseLong(words[1])).forEach(url -> lines.add(BACKUP + url));
        return String.join("\n", lines).getBytes(UTF_8);
    }

    private List<Path> quarantined(int shard) throws IOException {
        try {
            return node.ledger(shard).database().copiesOf(0).quarantined();
        } catch (UnavailableException notHeld) {
            // This member no longer has the shard. Look in shard 0's quarantine, because an abandoned history is moved
            // there together with all shards that the member had at that time.
            return node.database().copiesOf(0).quarantined();
        }
    }
}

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
 * Warns of the copies of an erased value that only a server knows: in the quarantine of other members, on former
 * members, and in former continuous backups.
 *
 * <p>Threading: any thread.
 */
final class RemainingCopies {
    /**
     * A question has this, the shard, a space, and the time of the value's block. The answer has this, and a line for
     * each copy, which begins with its kind. An older release fails to read the question.
     */
    private static final String TOPIC = "remaining-copies?";

    private static final String QUARANTINE = "quarantine ";
    private static final String BACKUP = "backup ";
    private static final long ANSWER_SECONDS = 3;

    private final Node node;
    private final BackupTask continuous;

    RemainingCopies(Node node, BackupTask continuous) {
        this.node = node;
        this.continuous = continuous;
        node.answerAbout(TOPIC, question -> Task.later(ForkJoinPool.commonPool(), () -> answer(question)));
    }

    /**
     * The erasure's report names the members that do not answer, so this does not.
     *
     * @param written the block of the oldest erased value
     */
    List<String> warnings(int shard, BlockRef written) throws IOException {
        List<String> warnings = new ArrayList<>();
        Map<String, Set<String>> membersByUrl = new TreeMap<>();
        for (String url : continuous.formerLocations(written.timestamp())) {
            membersByUrl.computeIfAbsent(url, any -> new TreeSet<>()).add(node.nodeId());
        }
        askMembers(shard, written).forEach((member, answer) -> {
            List<String> lines = answer.join();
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

    /** The ledger retires the key of a member that leaves. One that left before the value was written never had it. */
    private Set<String> formerMembers(int shard, BlockRef written) throws IOException {
        List<LedgerKey> keys = node.ledger(shard).database().keys();
        Set<String> former = new TreeSet<>();
        keys.stream().filter(key -> key.retiredAtHeight() >= written.height()).forEach(key -> former.add(key.node()));
        keys.stream().filter(LedgerKey::active).forEach(key -> former.remove(key.node()));
        node.cluster().members().forEach(member -> former.remove(member.id()));
        return former;
    }

    private Map<String, CompletableFuture<List<String>>> askMembers(int shard, BlockRef written) {
        byte[] question = (TOPIC + shard + " " + written.timestamp()).getBytes(UTF_8);
        Map<String, CompletableFuture<List<String>>> answers = new TreeMap<>();
        for (ClusterStatus.Member member : node.cluster().members()) {
            if (!member.id().equals(node.nodeId()) && !member.state().equals("Unreachable")) {
                answers.put(
                        member.id(),
                        node.ask(member.id(), question)
                                .handle((answer, failure) -> answer == null ? "" : new String(answer, UTF_8))
                                .completeOnTimeout("", ANSWER_SECONDS, TimeUnit.SECONDS)
                                .thenApply(text ->
                                        text.startsWith(TOPIC) ? text.lines().toList() : List.of()));
            }
        }
        return answers;
    }

    private byte[] answer(byte[] question) throws IOException {
        String[] words = new String(question, UTF_8).substring(TOPIC.length()).split(" ", -1);
        List<String> lines = new ArrayList<>(List.of(TOPIC));
        quarantined(Integer.parseInt(words[0])).forEach(file -> lines.add(QUARANTINE + file));
        continuous.formerLocations(Long.parseLong(words[1])).forEach(url -> lines.add(BACKUP + url));
        return String.join("\n", lines).getBytes(UTF_8);
    }

    private List<Path> quarantined(int shard) throws IOException {
        try {
            return node.ledger(shard).database().copiesOf(0).quarantined();
        } catch (UnavailableException notHeld) {
            // An abandoned history moves into the quarantine of shard 0, with all shards that the member had then.
            return node.database().copiesOf(0).quarantined();
        }
    }
}

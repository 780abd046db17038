package io.blockdb.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.io.Environment;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the other members of this server's cluster as potential writers of the continuous backup: which release each
 * runs, and the token with which its process holds the lease.
 *
 * <p>A member keeps its own token, and those that it hears, only in memory. A new leader inherits the lease if any
 * running member has heard the holder's token. A cluster started from cloned disks has heard none of them, and so
 * cannot inherit the lease.
 *
 * <p>Thread-safe.
 */
final class BackupMembers {
    /**
     * The prefix of this class's requests. A member of release 0.2.0 to 0.5.0 echoes every request that has this
     * prefix. An echoed token exchange thus shows that the member supports pack files, but not lease tokens.
     */
    private static final String TOPIC = "backup-packs?";

    /**
     * The prefix of a token exchange. The sender's token, a space and the queried token follow. The response has the
     * responder's token, followed by any of {@link #KNOWN}, {@link #STOPPING} and {@link #LAG}.
     */
    private static final String TOKENS = TOPIC + "tokens ";

    private static final String KNOWN = " known";
    private static final String STOPPING = " stopping";

    /**
     * In a response, precedes the member's backup lag in milliseconds. The number is absent if the member has no
     * backup. Release 0.6.0 omits and ignores this field.
     */
    private static final String LAG = " lag=";

    /** Stands for the token of any member whose release has no tokens. */
    private static final String NO_TOKEN = "";

    private static final int TOKENS_MAX = 1000;
    private static final long TIMEOUT_SECONDS = 2;

    private final Node node;
    private final boolean clustered;
    private final Environment.Clock clock;

    /** This server's backup lag, or null if it has no backup. */
    private final @Nullable BackupLag lag;

    private final String token = UUID.randomUUID().toString();

    /** The lease tokens of other processes that this process has received, least recently received first. */
    @GuardedBy("this")
    private final Set<String> knownTokens = new LinkedHashSet<>();

    /** The ids of the members whose last response came from a release without lease tokens. */
    private final Set<String> olderMembers = ConcurrentHashMap.newKeySet();

    private volatile boolean stopping;

    /**
     * The id of the member that was leader at the last token exchange, if its release does not report the backup lag;
     * otherwise empty.
     */
    private volatile String leaderWithoutLag = "";

    BackupMembers(Node node, boolean clustered, Environment.Clock clock, @Nullable BackupLag lag) {
        this.clock = clock;
        this.lag = lag;
        this.node = node;
        this.clustered = clustered;
        node.answerAbout(
                TOPIC,
                request -> CompletableFuture.completedFuture(
                        respond(new String(request, UTF_8)).getBytes(UTF_8)));
    }

    /**
     * Sends a request to all other members in parallel, and returns their responses by member id. The response is an
     * empty string if a member fails or times out.
     */
    Map<String, String> askAll(String request) {
        Map<String, CompletableFuture<String>> pending = new TreeMap<>();
        for (ClusterStatus.Member member : clustered ? node.cluster().members() : List.<ClusterStatus.Member>of()) {
            if (!member.id().equals(node.nodeId())) {
                pending.put(member.id(), ask(member.id(), request));
            }
        }
        Map<String, String> responses = new TreeMap<>();
        pending.forEach((member, response) -> responses.put(member, response.join()));
        return responses;
    }

    /**
     * Sends a request to one member. The result is its response, or an empty string if the member fails or times out.
     */
    CompletableFuture<String> ask(String member, String request) {
        return node.ask(member, request.getBytes(UTF_8))
                .handle((response, failure) -> response == null ? "" : new String(response, UTF_8))
                .completeOnTimeout("", TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    boolean knowsPacks(String member) {
        return ask(member, TOPIC).join().equals(TOPIC);
    }

    /** Returns why no pack files may be written yet, or null if all members have confirmed that they support them. */
    @Nullable
    String packsBlocked() {
        List<ClusterStatus.Member> members = node.cluster().members();
        for (ClusterStatus.Member member : members) {
            if (!member.id().equals(node.nodeId()) && !knowsPacks(member.id())) {
                return "member '" + member.id() + "' runs an older release, or does not answer. Upgrade or start it";
            }
        }
        return members.isEmpty() ? "the members of the cluster are not known yet" : null;
    }

    /**
     * Returns this process's lease token. Returns an empty string while a member runs a release without tokens, because
     * that member would mistake a lease with a token for another cluster's.
     */
    String token() {
        return olderMembers.isEmpty() ? token : NO_TOKEN;
    }

    boolean runsOlderRelease(String member) {
        return olderMembers.contains(member);
    }

    /**
     * Returns whether a lease token belongs to a process of this cluster. That is the case if this member, or another
     * running member, has received the token in an exchange.
     */
    boolean inherits(String other) {
        if (!knows(other) && exchange(other).stream().anyMatch(response -> response.contains(KNOWN))) {
            remember(other);
        }
        return knows(other);
    }

    /**
     * Returns whether the leader runs a release up to 0.6.0, which does not send its backup lag to followers. Only that
     * leader reports the lag then.
     */
    boolean isLagUnknown() {
        return !leaderWithoutLag.isEmpty() && leaderWithoutLag.equals(node.leaderId());
    }

    /** Sends this process's token to all members, and learns their tokens and the leader's backup lag. */
    void exchangeTokens() {
        List<String> unused = exchange(token);
    }

    /**
     * Marks this member as stopping in its responses, so that the other members no longer count on it to inherit the
     * lease.
     */
    void announceStop() {
        stopping = true;
    }

    /**
     * Returns whether this server should release the lease as it stops. A cluster keeps the lease while a majority
     * keeps running, because a clone could take a free lease during the election. If any member runs an older version
     * without lease tokens, a stopping leader always releases the lease, as that version does.
     */
    boolean releasesAtStop(boolean leader) {
        List<String> responses = exchange(token);
        return !olderMembers.isEmpty() || responses.isEmpty() ? leader : !isMajority(responses);
    }

    /** Returns whether the other members that are running and not stopping form a majority of the cluster. */
    boolean hasMajorityWithoutSelf() {
        return isMajority(exchange(token));
    }

    /**
     * Returns whether this server and the members that respond, stopping or not, form a majority. Always true for a
     * standalone server.
     */
    boolean hasQuorum() {
        List<String> responses = exchange(token);
        return 1 + responses.stream().filter(response -> !response.isEmpty()).count() > (responses.size() + 1) / 2;
    }

    private static boolean isMajority(List<String> responses) {
        long running = responses.stream()
                .filter(response -> !response.isEmpty() && !response.contains(STOPPING))
                .count();
        return running > (responses.size() + 1) / 2;
    }

    private List<String> exchange(String queriedToken) {
        String request = TOKENS + token + " " + queriedToken;
        long sentNanos = clock.nanos();
        Map<String, String> responses = askAll(request);
        String leader = node.leaderId();
        learnLag(leader, responses.getOrDefault(leader, ""), sentNanos);
        olderMembers.retainAll(responses.keySet());
        responses.forEach((member, response) -> {
            if (response.equals(request)) {
                olderMembers.add(member);
                remember(NO_TOKEN);
            } else if (!response.isEmpty()) {
                olderMembers.remove(member);
                remember(response.split(" ", -1)[0]);
            }
        });
        return List.copyOf(responses.values());
    }

    private void learnLag(String leader, String response, long sentNanos) {
        if (response.isEmpty()) {
            return;
        }
        int word = response.indexOf(LAG);
        leaderWithoutLag = word < 0 ? leader : "";
        String millis = word < 0 ? "" : response.substring(word + LAG.length()).split(" ", -1)[0];
        if (lag != null && !millis.isEmpty()) {
            lag.recordComplete(sentNanos - TimeUnit.MILLISECONDS.toNanos(Long.parseLong(millis)));
        }
    }

    private String respond(String request) {
        if (!request.startsWith(TOKENS)) {
            return request;
        }
        String[] tokens = request.substring(TOKENS.length()).split(" ", 2);
        remember(tokens[0]);
        return token
                + (knows(tokens[1]) ? KNOWN : "")
                + (stopping ? STOPPING : "")
                + LAG
                + (lag == null ? "" : lag.get().toMillis() + 1);
    }

    private synchronized boolean knows(String other) {
        return other.equals(token) || knownTokens.contains(other);
    }

    private synchronized void remember(String other) {
        knownTokens.remove(other);
        knownTokens.add(other);
        if (knownTokens.size() > TOKENS_MAX) {
            knownTokens.remove(knownTokens.iterator().next());
        }
    }
}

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
 * The members of this server's cluster, as writers of the continuous backup: which release each runs, and the token
 * with which its process holds the lease.
 *
 * <p>Tokens are never stored. A member remembers those of the processes that it has talked to, and a new leader
 * inherits the lease if a running member knows its token. A cluster that starts from copied disks knows none of them.
 *
 * <p>Threading: any thread.
 */
final class BackupMembers {
    /**
     * A member of 0.2.0 to 0.5.0 repeats every question that begins with this, and thus shows that it knows packs but
     * no tokens.
     */
    private static final String TOPIC = "backup-packs?";

    /**
     * The sender's token, a space and the token in question follow. The answer has the member's token, and the words
     * below.
     */
    private static final String TOKENS = TOPIC + "tokens ";

    private static final String KNOWN = " known";
    private static final String STOPPING = " stopping";

    /**
     * The member's backup lag in milliseconds follows, or nothing if it has no backup. Release 0.6.0 omits and ignores
     * it.
     */
    private static final String LAG = " lag=";

    /** The token of every member of an older release. */
    private static final String NO_TOKEN = "";

    private static final int TOKENS_MAX = 1000;
    private static final long ANSWER_SECONDS = 2;

    private final Node node;
    private final boolean clustered;
    private final Environment.Clock clock;

    /** Null if this server has no backup. */
    private final @Nullable BackupLag lag;

    private final String token = UUID.randomUUID().toString();

    /** The one that was heard last is last. */
    @GuardedBy("this")
    private final Set<String> heard = new LinkedHashSet<>();

    /** The members whose last answer came from an older release. */
    private final Set<String> older = ConcurrentHashMap.newKeySet();

    private volatile boolean stopping;

    /** The leader at the last exchange, if its release does not tell its lag; otherwise empty. */
    private volatile String leaderWithoutLag = "";

    BackupMembers(Node node, boolean clustered, Environment.Clock clock, @Nullable BackupLag lag) {
        this.clock = clock;
        this.lag = lag;
        this.node = node;
        this.clustered = clustered;
        node.answerAbout(
                TOPIC,
                question -> CompletableFuture.completedFuture(
                        answer(new String(question, UTF_8)).getBytes(UTF_8)));
    }

    /** The answer of each other member; an empty text if there is none. */
    Map<String, String> askAll(String question) {
        Map<String, CompletableFuture<String>> asked = new TreeMap<>();
        for (ClusterStatus.Member member : clustered ? node.cluster().members() : List.<ClusterStatus.Member>of()) {
            if (!member.id().equals(node.nodeId())) {
                asked.put(member.id(), ask(member.id(), question));
            }
        }
        Map<String, String> answers = new TreeMap<>();
        asked.forEach((member, answer) -> answers.put(member, answer.join()));
        return answers;
    }

    /** The answer of a member; an empty text if there is none. */
    CompletableFuture<String> ask(String member, String question) {
        return node.ask(member, question.getBytes(UTF_8))
                .handle((answer, failure) -> answer == null ? "" : new String(answer, UTF_8))
                .completeOnTimeout("", ANSWER_SECONDS, TimeUnit.SECONDS);
    }

    boolean knowsPacks(String member) {
        return ask(member, TOPIC).join().equals(TOPIC);
    }

    /** As {@code BackupHost.packsBlocked}. */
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

    /** As {@code BackupHost.token}. An older member would take a note with a token for that of another cluster. */
    String token() {
        return older.isEmpty() ? token : NO_TOKEN;
    }

    boolean runsOlderRelease(String member) {
        return older.contains(member);
    }

    /** As {@code BackupHost.inherits}. */
    boolean inherits(String other) {
        if (!knows(other) && exchange(other).stream().anyMatch(answer -> answer.contains(KNOWN))) {
            remember(other);
        }
        return knows(other);
    }

    /** Whether the leader runs a release up to 0.6.0. Only that leader knows and reports the lag then. */
    boolean isLagUnknown() {
        return !leaderWithoutLag.isEmpty() && leaderWithoutLag.equals(node.leaderId());
    }

    /** Tells all members this process's token. Learns theirs, and the leader's lag. */
    void exchangeTokens() {
        List<String> unused = exchange(token);
    }

    /** From now on the others do not count on this member to inherit the lease. */
    void announceStop() {
        stopping = true;
    }

    /**
     * Whether this server should release the lease as it stops. A cluster keeps it while a majority goes on, because a
     * clone could take it during the election. In a mixed cluster each leader releases it, as the older members do.
     */
    boolean releasesAtStop(boolean leader) {
        List<String> answers = exchange(token);
        return !older.isEmpty() || answers.isEmpty() ? leader : !isMajority(answers);
    }

    /** Whether the other members that are running and not stopping form a majority of the cluster. */
    boolean hasMajorityWithoutSelf() {
        return isMajority(exchange(token));
    }

    /**
     * Whether this server and the members that answer, stopping or not, form a majority. A single server always does.
     */
    boolean hasQuorum() {
        List<String> answers = exchange(token);
        return 1 + answers.stream().filter(answer -> !answer.isEmpty()).count() > (answers.size() + 1) / 2;
    }

    private static boolean isMajority(List<String> answers) {
        long running = answers.stream()
                .filter(answer -> !answer.isEmpty() && !answer.contains(STOPPING))
                .count();
        return running > (answers.size() + 1) / 2;
    }

    private List<String> exchange(String inQuestion) {
        String question = TOKENS + token + " " + inQuestion;
        long askedNanos = clock.nanos();
        Map<String, String> answers = askAll(question);
        String leader = node.leaderId();
        learnLag(leader, answers.getOrDefault(leader, ""), askedNanos);
        older.retainAll(answers.keySet());
        answers.forEach((member, answer) -> {
            if (answer.equals(question)) {
                older.add(member);
                remember(NO_TOKEN);
            } else if (!answer.isEmpty()) {
                older.remove(member);
                remember(answer.split(" ", -1)[0]);
            }
        });
        return List.copyOf(answers.values());
    }

    private void learnLag(String leader, String answer, long askedNanos) {
        if (answer.isEmpty()) {
            return;
        }
        int word = answer.indexOf(LAG);
        leaderWithoutLag = word < 0 ? leader : "";
        String millis = word < 0 ? "" : answer.substring(word + LAG.length()).split(" ", -1)[0];
        if (lag != null && !millis.isEmpty()) {
            lag.recordComplete(askedNanos - TimeUnit.MILLISECONDS.toNanos(Long.parseLong(millis)));
        }
    }

    private String answer(String question) {
        if (!question.startsWith(TOKENS)) {
            return question;
        }
        String[] tokens = question.substring(TOKENS.length()).split(" ", 2);
        remember(tokens[0]);
        return token
                + (knows(tokens[1]) ? KNOWN : "")
                + (stopping ? STOPPING : "")
                + LAG
                + (lag == null ? "" : lag.get().toMillis() + 1);
    }

    private synchronized boolean knows(String other) {
        return other.equals(token) || heard.contains(other);
    }

    private synchronized void remember(String other) {
        heard.remove(other);
        heard.add(other);
        if (heard.size() > TOKENS_MAX) {
            heard.remove(heard.iterator().next());
        }
    }
}

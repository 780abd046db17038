package io.blockdb.raft.group;

import io.blockdb.db.Options;
import io.blockdb.raft.tls.ClusterSecret;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Makes and varies the settings of members in tests. */
public final class MemberConfigs {
    private MemberConfigs() {}

    /** A member without a secret, which listens on the loopback address only. */
    public static MemberConfig of(
            String nodeId,
            String host,
            int raftPort,
            String raftAddress,
            String httpAddress,
            List<String> peers,
            boolean join,
            Duration electionTimeout,
            Path directory,
            Options options) {
        return new MemberConfig(
                nodeId,
                host,
                raftPort,
                raftAddress,
                httpAddress,
                peers,
                join,
                timeouts(electionTimeout),
                directory,
                options,
                null,
                false,
                "",
                null,
                MemberConfig.FounderCheck.NONE);
    }

    /** The same member with a secret. */
    public static MemberConfig withSecret(MemberConfig config, ClusterSecret value) {
        return new MemberConfig(
                config.nodeId(),
                config.host(),
                config.raftPort(),
                config.raftAddress(),
                config.httpAddress(),
                config.peers(),
                config.join(),
                config.times(),
                config.directory(),
                config.options(),
                value,
                config.open(),
                config.policy(),
                config.ledgerId(),
                config.founderCheck());
    }

    /** The same member with other times. */
    public static MemberConfig withTimes(MemberConfig config, MemberTimeouts value) {
        return new MemberConfig(
                config.nodeId(),
                config.host(),
                config.raftPort(),
                config.raftAddress(),
                config.httpAddress(),
                config.peers(),
                config.join(),
                value,
                config.directory(),
                config.options(),
                config.credentials(),
                config.open(),
                config.policy(),
                config.ledgerId(),
                config.founderCheck());
    }

    /** The usual times for an election timeout. */
    public static MemberTimeouts timeouts(Duration election) {
        return new MemberTimeouts(election.dividedBy(2), election, Duration.ofSeconds(1), Duration.ofSeconds(20));
    }
}

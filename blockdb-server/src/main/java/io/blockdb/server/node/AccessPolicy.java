package io.blockdb.server.node;

import io.blockdb.raft.group.MemberStatus;
import io.blockdb.server.config.AuthSettings;
import io.blockdb.settings.Setting;
import io.blockdb.settings.SettingValues;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The authentication and audit settings that protect the data from clients. Cluster members exchange their policies and
 * apply at least the majority's, so that one misconfigured member cannot expose the cluster.
 *
 * @param levels the strictness of each setting, keyed by its path; a higher number is stricter. Each table in the read
 *     audit log has its own entry
 */
public record AccessPolicy(Map<String, Long> levels) {
    /** The empty policy, which requires nothing. */
    static final AccessPolicy NONE = new AccessPolicy(Map.of());

    private static final String AUDITED_TABLE_PREFIX = AuthSettings.AUDIT_READS.path() + "/";
    private static final String ALL_TABLES_AUDITED = AUDITED_TABLE_PREFIX + AuthSettings.ALL_TABLES;

    /** Makes an immutable copy of the levels. */
    public AccessPolicy {
        levels = Map.copyOf(levels);
    }

    /** Returns the policy that a server's own settings define. */
    public static AccessPolicy of(SettingValues config) {
        Map<String, Long> levels = new HashMap<>();
        Stream.of(AuthSettings.ENABLED, AuthSettings.REQUIRE_AUTH_FOR_READS)
                .forEach(setting -> levels.put(setting.path(), config.get(setting) ? 1L : 0L));
        levels.put(AuthSettings.PASSWORDS.path(), config.get(AuthSettings.PASSWORDS) ? -1L : 0L);
        levels.put(AuthSettings.PASSWORD_ROUNDS.path(), (long) config.get(AuthSettings.PASSWORD_ROUNDS));
        levels.put(AuthSettings.LOCKOUT_FAILURES.path(), (long) -config.get(AuthSettings.LOCKOUT_FAILURES));
        Stream.of(AuthSettings.LOCKOUT_TIME, AuthSettings.LOCKOUT_TIME_MAX)
                .forEach(setting ->
                        levels.put(setting.path(), config.get(setting).toMillis()));
        levels.put(
                AuthSettings.SESSION_DURATION.path(),
                -config.get(AuthSettings.SESSION_DURATION).toMillis());
        config.get(AuthSettings.AUDIT_READS).forEach(table -> levels.put(AUDITED_TABLE_PREFIX + table, 1L));
        return new AccessPolicy(levels);
    }

    /**
     * Returns the policy that every member must apply. A setting is relaxed only as far as more than half of all
     * members are known to allow. A member that has never responded, or runs an older release, neither allows nor
     * requires anything.
     *
     * @return null until a majority of the members has responded
     */
    static @Nullable AccessPolicy ofMajority(List<MemberStatus> members) {
        if (2
                        * members.stream()
                                .filter(member -> member.lastContactMillis() >= 0)
                                .count()
                <= members.size()) {
            return null;
        }
        List<AccessPolicy> known = members.stream()
                .filter(member -> !member.policy().isEmpty())
                .map(member -> parse(member.policy()))
                .toList();
        int decisive = Math.min(members.size() / 2, known.size() - 1);
        Map<String, Long> levels = new HashMap<>();
        known.stream()
                .flatMap(policy -> policy.levels.keySet().stream())
                .distinct()
                .forEach(name -> levels.put(
                        name,
                        known.stream()
                                .map(policy -> policy.level(name))
                                .sorted()
                                .toList()
                                .get(decisive)));
        levels.entrySet().removeIf(entry -> entry.getKey().startsWith(AUDITED_TABLE_PREFIX) && entry.getValue() == 0);
        return new AccessPolicy(levels);
    }

    /**
     * Encodes the policy for other members, as lines of a name, a tab and a level. This format must never change. It is
     * unambiguous, because table names contain no control characters.
     */
    String text() {
        return levels.entrySet().stream()
                .map(entry -> entry.getKey() + "\t" + entry.getValue())
                .collect(Collectors.joining("\n"));
    }

    static AccessPolicy parse(String text) {
        return new AccessPolicy(Stream.of(text.split("\n", -1))
                .map(entry -> entry.split("\t", 2))
                .collect(Collectors.toMap(entry -> entry[0], entry -> Long.parseLong(entry[1]))));
    }

    private long level(String name) {
        return levels.getOrDefault(
                name, name.startsWith(AUDITED_TABLE_PREFIX) && levels.containsKey(ALL_TABLES_AUDITED) ? 1L : 0L);
    }

    /** Returns the policy that has, for each setting, the stricter value of this policy and {@code other}. */
    public AccessPolicy atLeast(AccessPolicy other) {
        Map<String, Long> stricter = new HashMap<>(levels);
        other.levels.forEach((name, level) -> stricter.merge(name, level, Math::max));
        return new AccessPolicy(stricter);
    }

    /**
     * Returns a warning if some of these settings are weaker than the majority's, or if only a minority of the members
     * authenticates, and otherwise an empty string. The warning names no table.
     */
    public String weakness(AccessPolicy majority) {
        if (isOn(AuthSettings.ENABLED) && !majority.equals(NONE) && !majority.isOn(AuthSettings.ENABLED)) {
            return "it has auth.enabled, but most members do not. Anybody can read and write through those."
                    + " Give all members the same auth.enabled";
        }
        String weaker = majority.levels.keySet().stream()
                .filter(name -> level(name) < majority.level(name))
                .map(name -> name.startsWith(AUDITED_TABLE_PREFIX) ? AuthSettings.AUDIT_READS.path() : name)
                .distinct()
                .sorted()
                .collect(Collectors.joining(", "));
        return weaker.isEmpty()
                ? ""
                : "its settings are weaker than those of other members, so it applies theirs. Give all members the same "
                        + weaker;
    }

    /** Returns this policy's value for a boolean setting. */
    public boolean isOn(Setting<Boolean> setting) {
        return level(setting.path()) != 0;
    }

    /** Returns this policy's value for an integer setting. */
    public int number(Setting<Integer> setting) {
        return (int) Math.abs(level(setting.path()));
    }

    /** Returns this policy's value for a duration setting. */
    public Duration time(Setting<Duration> setting) {
        return Duration.ofMillis(Math.abs(level(setting.path())));
    }

    /** Returns the tables whose reads this policy audits ({@link AuthSettings#AUDIT_READS}). */
    public Set<String> loggedTables() {
        return levels.keySet().stream()
                .filter(name -> name.startsWith(AUDITED_TABLE_PREFIX))
                .map(name -> name.substring(AUDITED_TABLE_PREFIX.length()))
                .collect(Collectors.toSet());
    }
}

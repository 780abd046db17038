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
 * The settings that protect the data from clients. Members tell each other theirs, so that one careless member does not
 * open the cluster.
 *
 * @param levels how strict each setting is, by its name; more is stricter. Each table of the log of reads has an entry
 */
public record AccessPolicy(Map<String, Long> levels) {
    /** Demands nothing. */
    static final AccessPolicy NONE = new AccessPolicy(Map.of());

    private static final String LOGGED = AuthSettings.AUDIT_READS.path() + "/";
    private static final String ALL_LOGGED = LOGGED + AuthSettings.ALL_TABLES;

    /** Copies the map. */
    public AccessPolicy {
        levels = Map.copyOf(levels);
    }

    /** The policy of a server's own settings. */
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
        config.get(AuthSettings.AUDIT_READS).forEach(table -> levels.put(LOGGED + table, 1L));
        return new AccessPolicy(levels);
    }

    /**
     * What every member must apply. A setting is relaxed only as far as more than half of all members are known to
     * allow. A member that has never answered, or that runs an older release, allows nothing and demands nothing.
     *
     * @return null until a majority has answered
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
        levels.entrySet().removeIf(entry -> entry.getKey().startsWith(LOGGED) && entry.getValue() == 0);
        return new AccessPolicy(levels);
    }

    /** The form in which members send it. It never changes. No table has a control character in its name. */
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
        return levels.getOrDefault(name, name.startsWith(LOGGED) && levels.containsKey(ALL_LOGGED) ? 1L : 0L);
    }

    /** For each setting, the stricter value of two policies. */
    public AccessPolicy atLeast(AccessPolicy other) {
        Map<String, Long> stricter = new HashMap<>(levels);
        other.levels.forEach((name, level) -> stricter.merge(name, level, Math::max));
        return new AccessPolicy(stricter);
    }

    /**
     * Says which settings are weaker than those of the majority, or that only a minority authenticates. Names no table.
     */
    public String weakness(AccessPolicy majority) {
        if (isOn(AuthSettings.ENABLED) && !majority.equals(NONE) && !majority.isOn(AuthSettings.ENABLED)) {
            return "it has auth.enabled, but most members do not. Anybody can read and write through those."
                    + " Give all members the same auth.enabled";
        }
        String weaker = majority.levels.keySet().stream()
                .filter(name -> level(name) < majority.level(name))
                .map(name -> name.startsWith(LOGGED) ? AuthSettings.AUDIT_READS.path() : name)
                .distinct()
                .sorted()
                .collect(Collectors.joining(", "));
        return weaker.isEmpty()
                ? ""
                : "its settings are weaker than those of other members, so it applies theirs. Give all members the same "
                        + weaker;
    }

    /** The value of a switch. */
    public boolean isOn(Setting<Boolean> setting) {
        return level(setting.path()) != 0;
    }

    /** The value of a number. */
    public int number(Setting<Integer> setting) {
        return (int) Math.abs(level(setting.path()));
    }

    /** The value of a time. */
    public Duration time(Setting<Duration> setting) {
        return Duration.ofMillis(Math.abs(level(setting.path())));
    }

    /** The value of {@link AuthSettings#AUDIT_READS}. */
    public Set<String> loggedTables() {
        return levels.keySet().stream()
                .filter(name -> name.startsWith(LOGGED))
                .map(name -> name.substring(LOGGED.length()))
                .collect(Collectors.toSet());
    }
}

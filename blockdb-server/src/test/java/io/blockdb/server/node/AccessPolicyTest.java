package io.blockdb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.group.MemberCondition;
import io.blockdb.raft.group.MemberStatus;
import io.blockdb.server.config.AuthSettings;
import io.blockdb.server.config.ServerConfig;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AccessPolicyTest {
    private static final AccessPolicy OFF = policy(Map.of());
    private static final AccessPolicy ON = policy(Map.of("auth.enabled", "true"));

    private static AccessPolicy policy(Map<String, String> settings) {
        Map<String, String> all = new HashMap<>(settings);
        all.put("auth.audit_file", "audit.log");
        return AccessPolicy.of(ServerConfig.of(all));
    }

    private static MemberStatus member(long lastContact, String policy) {
        return new MemberStatus(
                "m", "", "", "", 1, "", 0, "", lastContact, 0, false, true, false, "", MemberCondition.NONE, policy);
    }

    private static AccessPolicy majority(AccessPolicy... members) {
        return AccessPolicy.ofMajority(
                Stream.of(members).map(each -> member(0, each.text())).toList());
    }

    /** Every cluster of up to five members. Each is off, on, of an older release, or has never answered. */
    @Test
    void authenticationIsOffOnlyIfNoMemberEnablesItOrAMajorityDisablesIt() {
        List<MemberStatus> kinds = List.of(member(0, OFF.text()), member(0, ON.text()), member(0, ""), member(-1, ""));
        for (int size = 1; size <= 5; size++) {
            for (int code = 0; code < 1 << 2 * size; code++) {
                int[] counts = new int[kinds.size()];
                MemberStatus[] members = new MemberStatus[size];
                for (int i = 0; i < size; i++) {
                    int kind = code >> 2 * i & 3;
                    counts[kind]++;
                    members[i] = kinds.get(kind);
                }
                AccessPolicy found = AccessPolicy.ofMajority(List.of(members));
                String which = size + " members, case " + code;
                if (2 * counts[3] >= size) {
                    assertNull(found, which);
                } else {
                    assertEquals(counts[1] > 0 && 2 * counts[0] <= size, found.isOn(AuthSettings.ENABLED), which);
                }
            }
        }
    }

    @Test
    void eachWeakerSettingIsNamedAndReplaced() {
        Map.of(
                        "auth.enabled", List.of("false", "true"),
                        "auth.require_auth_for_reads", List.of("false", "true"),
                        "auth.passwords", List.of("true", "false"),
                        "auth.password_rounds", List.of("100000", "200000"),
                        "auth.lockout_failures", List.of("9", "3"),
                        "auth.lockout_time", List.of("1s", "1m"),
                        "auth.lockout_time_max", List.of("1m", "1h"),
                        "auth.session_duration_hours", List.of("48", "8"),
                        "auth.audit_reads", List.of("", "pay ments=1"))
                .forEach((name, values) -> {
                    AccessPolicy weak = policy(Map.of(name, values.get(0)));
                    AccessPolicy strict = policy(Map.of(name, values.get(1)));
                    AccessPolicy demanded = majority(weak, strict, strict);
                    assertEquals(strict, weak.atLeast(demanded), name);
                    assertTrue(weak.weakness(demanded).endsWith("the same " + name), name);
                    assertEquals("", strict.weakness(demanded), name);

                    AccessPolicy relaxed = majority(weak, weak, strict);
                    assertEquals(weak, weak.atLeast(relaxed), name);
                    assertEquals(strict, strict.atLeast(relaxed), name);
                    assertEquals("", weak.weakness(relaxed), name);
                });
    }

    @Test
    void auditingReadsOfAllTablesCountsAsAVoteForEachTable() {
        AccessPolicy all = policy(Map.of("auth.audit_reads", "*"));
        AccessPolicy demanded = majority(all, policy(Map.of("auth.audit_reads", "payments")), OFF);

        assertEquals(Set.of("payments"), demanded.loggedTables());
        assertEquals("", all.weakness(demanded));
        assertFalse(OFF.weakness(demanded).contains("payments"), "anybody may read the health");
    }
}

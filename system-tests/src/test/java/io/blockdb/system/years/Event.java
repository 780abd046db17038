package io.blockdb.system.years;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** What can happen to the company in a season. */
enum Event {
    UPGRADE,
    HIRE_A_WITNESS,
    BECOME_A_CLUSTER,
    RETIRE_A_MACHINE,
    LOSE_A_MACHINE,
    LOSE_A_DISK,
    CHANGE_SIGNING_KEYS,
    LOSE_A_KEY_TO_A_THIEF,
    CHANGE_BACKUP_KEY,
    RENEW_CERTIFICATE,
    REPLACE_AUTHORITY,
    RESTART_APPLICATION,
    MIGRATE_POSTGRESQL,
    SWITCH_POSTGRESQL_OVER,
    FAIL_POSTGRESQL_OVER,
    PLACE_OR_RELEASE_HOLD,
    ERASE_A_CUSTOMER,
    RUN_A_CAMPAIGN,
    TURN_PACKING_ON,
    LOSE_THE_NEWEST_BLOCKS,
    LOSE_ANCHORED_BLOCKS,
    RESTORE_TO_THE_PAST,
    CONTINUE_WITH_SHARDS,
    LOSE_A_SHARD;

    /** These give the previous release a past. */
    private static final List<Event> BEGINNING =
            List.of(HIRE_A_WITNESS, CHANGE_SIGNING_KEYS, ERASE_A_CUSTOMER, PLACE_OR_RELEASE_HOLD, UPGRADE);

    private static final Set<Event> OF_A_CLUSTER =
            Set.of(BECOME_A_CLUSTER, RETIRE_A_MACHINE, LOSE_A_MACHINE, LOSE_A_DISK);

    private static final Set<Event> DISASTERS =
            Set.of(LOSE_THE_NEWEST_BLOCKS, LOSE_ANCHORED_BLOCKS, RESTORE_TO_THE_PAST, LOSE_A_SHARD);

    /** A share of the events. The seed orders those in the middle, and the other one follows the move to shards. */
    private record Part(List<Event> middle, Event withShards) {}

    private static final List<Part> PARTS = List.of(
            // A single server.
            new Part(
                    List.of(
                            LOSE_THE_NEWEST_BLOCKS,
                            LOSE_ANCHORED_BLOCKS,
                            RESTORE_TO_THE_PAST,
                            LOSE_A_KEY_TO_A_THIEF,
                            TURN_PACKING_ON,
                            CHANGE_SIGNING_KEYS,
                            CHANGE_BACKUP_KEY,
                            RESTART_APPLICATION,
                            MIGRATE_POSTGRESQL,
                            SWITCH_POSTGRESQL_OVER,
                            FAIL_POSTGRESQL_OVER,
                            PLACE_OR_RELEASE_HOLD,
                            ERASE_A_CUSTOMER),
                    LOSE_A_SHARD),
            // A cluster that replaces all its machines.
            new Part(
                    List.of(
                            BECOME_A_CLUSTER,
                            RETIRE_A_MACHINE,
                            LOSE_A_MACHINE,
                            LOSE_A_DISK,
                            LOSE_THE_NEWEST_BLOCKS,
                            LOSE_A_KEY_TO_A_THIEF,
                            CHANGE_SIGNING_KEYS,
                            RENEW_CERTIFICATE,
                            RESTART_APPLICATION,
                            MIGRATE_POSTGRESQL,
                            SWITCH_POSTGRESQL_OVER,
                            PLACE_OR_RELEASE_HOLD,
                            ERASE_A_CUSTOMER),
                    ERASE_A_CUSTOMER),
            // A cluster with much data.
            new Part(
                    List.of(
                            BECOME_A_CLUSTER,
                            RUN_A_CAMPAIGN,
                            TURN_PACKING_ON,
                            RESTORE_TO_THE_PAST,
                            CHANGE_BACKUP_KEY,
                            REPLACE_AUTHORITY,
                            MIGRATE_POSTGRESQL,
                            MIGRATE_POSTGRESQL,
                            MIGRATE_POSTGRESQL,
                            FAIL_POSTGRESQL_OVER,
                            PLACE_OR_RELEASE_HOLD,
                            PLACE_OR_RELEASE_HOLD,
                            ERASE_A_CUSTOMER),
                    ERASE_A_CUSTOMER));

    boolean losesBlocks() {
        return DISASTERS.contains(this);
    }

    /** The events of a whole life. Any three consecutive seeds together have all kinds. */
    static List<Event> plan(long seed) {
        Part part = PARTS.get(Math.floorMod(seed, PARTS.size()));
        List<Event> middle = new ArrayList<>(part.middle);
        Collections.shuffle(middle, new Random(seed));
        // Only a cluster can replace a machine. Each replacement takes the oldest one, so three replace them all.
        // The disasters of a single server have a part of their own.
        middle.stream()
                .filter(event ->
                        middle.contains(BECOME_A_CLUSTER) && (OF_A_CLUSTER.contains(event) || event.losesBlocks()))
                .findFirst()
                .ifPresent(first -> Collections.swap(middle, middle.indexOf(first), middle.indexOf(BECOME_A_CLUSTER)));
        return Stream.of(BEGINNING, middle, List.of(CONTINUE_WITH_SHARDS, part.withShards, PLACE_OR_RELEASE_HOLD))
                .flatMap(List::stream)
                .toList();
    }
}

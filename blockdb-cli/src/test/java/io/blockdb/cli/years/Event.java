package io.blockdb.cli.years;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** What can happen to the company in a season. */
enum Event {
    BECOME_A_CLUSTER(1),
    RETIRE_A_MACHINE(1),
    LOSE_A_MACHINE(1),
    LOSE_A_DISK(1),
    CHANGE_SIGNING_KEYS(3),
    CHANGE_BACKUP_KEY(2),
    RENEW_CERTIFICATE(1),
    REPLACE_AUTHORITY(1),
    RESTART_APPLICATION(2),
    MIGRATE_POSTGRESQL(3),
    PLACE_OR_RELEASE_HOLD(4),
    ERASE_A_CUSTOMER(2),
    RUN_A_CAMPAIGN(1),
    LOSE_EVERYTHING(2);

    private static final Set<Event> OF_A_CLUSTER =
            Set.of(BECOME_A_CLUSTER, RETIRE_A_MACHINE, LOSE_A_MACHINE, LOSE_A_DISK);

    private final int times;

    Event(int times) {
        this.times = times;
    }

    /** The events between the upgrade and the move to shards: those of {@code blockdb.years.events}, or all in a random order. */
    static List<Event> plan(Random random) {
        String named = System.getProperty("blockdb.years.events");
        if (named != null) {
            return Stream.of(named.split(",")).map(Event::valueOf).toList();
        }
        List<Event> plan = new ArrayList<>();
        for (Event event : values()) {
            plan.addAll(Collections.nCopies(event.times, event));
        }
        Collections.shuffle(plan, random);
        // Only a cluster can replace a machine. Each replacement takes the oldest one, so three replace them all.
        Event first = plan.stream().filter(OF_A_CLUSTER::contains).findFirst().orElseThrow();
        Collections.swap(plan, plan.indexOf(first), plan.indexOf(BECOME_A_CLUSTER));
        return plan;
    }
}

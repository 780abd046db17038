package io.blockdb.server;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Gives machines a wrong clock, a bad disk or an expiring certificate. */
final class MachineFaults {
    private enum Fault {
        WRONG_CLOCK,
        HANGING_DISK,
        FULL_DISK,
        EXPIRING_CERTIFICATE
    }

    private final Machines cluster;
    private final Random random;
    private final Set<Machine> expiring = new HashSet<>();

    MachineFaults(Machines cluster, Random random) {
        this.cluster = cluster;
        this.random = random;
    }

    void cutOff(Machine victim) throws InterruptedException {
        victim.cable().cut();
        TimeUnit.MILLISECONDS.sleep(random.nextInt(2500));
        victim.cable().mend();
    }

    /** Injects one or two faults of different kinds, and returns their repairs. */
    List<Closeable> injectSome(Supplier<Machine> target) throws IOException {
        List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
        Collections.shuffle(faults, random);
        List<Closeable> repairs = new ArrayList<>();
        for (Fault fault : faults.subList(0, 1 + random.nextInt(2))) {
            repairs.add(inject(fault, target.get()));
        }
        return repairs;
    }

    private synchronized Closeable inject(Fault fault, Machine machine) throws IOException {
        System.out.println(fault + " on " + machine.name);
        return switch (fault) {
            case WRONG_CLOCK -> {
                machine.setClockOffset(
                        Duration.ofHours(List.of(-3, 3, -40_000, 40_000).get(random.nextInt(4))));
                yield () -> machine.setClockOffset(Duration.ZERO);
            }
            case HANGING_DISK -> {
                machine.hangDisk();
                yield machine::releaseDisk;
            }
            case FULL_DISK -> {
                machine.disk.setUsable(0);
                yield () -> machine.disk.setUsable(-1);
            }
            case EXPIRING_CERTIFICATE -> {
                cluster.issueCertificate(machine, Duration.ofSeconds(10));
                expiring.add(machine);
                yield () -> renewCertificate(machine);
            }
        };
    }

    /** No server starts with a certificate that has expired. */
    synchronized void renewCertificate(Machine machine) throws IOException {
        if (expiring.removeIf(each -> each.name.equals(machine.name))) {
            cluster.issueCertificate(machine, Duration.ofDays(365));
        }
    }
}

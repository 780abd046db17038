package io.blockdb.server;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.db.Principals;
import io.blockdb.db.duty.Duties;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.io.WritableFile;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.RequestMetadata;
import io.blockdb.server.security.SecurityLog;
import io.blockdb.service.Consistency;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/**
 * Restores access to a cluster whose admins have lost their credentials. Someone with access to a member's data
 * directory creates the file {@code RECOVER_ADMIN} there. The member then adds a new admin, and writes a token for it,
 * valid for one hour, to {@code admin.token}. No network request can trigger this.
 */
record AdminRecovery(Node node, Path directory, SecurityLog trail) {
    private static final String REQUEST = "RECOVER_ADMIN";
    private static final Duration TOKEN_LIFETIME = Duration.ofHours(1);

    void start(Duties duties) {
        duties.add(new Duty("admin_recovery", "adding an admin for " + REQUEST, this::step)
                        .every(Duration.ofSeconds(1)))
                .start();
    }

    private StepResult step() throws IOException {
        if (!Files.isRegularFile(directory.resolve(REQUEST))) {
            return StepResult.DONE;
        }
        // Leave the request file until the cluster has a quorum. Then delete it before adding the admin, so that a
        // failure and retry cannot add a second one.
        Task.await(node.awaitCurrent(Consistency.LINEARIZABLE, 0));
        DiskFileSystem disk = new DiskFileSystem();
        Path part = directory.resolve("admin.token.part");
        Files.deleteIfExists(part);
        try (WritableFile file = disk.createPrivate(part)) {
            disk.delete(directory.resolve(REQUEST));
            disk.syncDirectory(directory);
            byte[] line = (addAdmin() + "\n").getBytes(US_ASCII);
            file.write(0, line, 0, line.length);
            file.sync();
        }
        disk.rename(part, directory.resolve("admin.token"));
        return StepResult.DONE;
    }

    /** Adds a new admin principal, and returns a short-lived API token for it. */
    private String addAdmin() throws IOException {
        Instant now = node.clock().instant();
        Principals principals = node.principals();
        Principal admin = principals.add("recovery-" + now.toEpochMilli(), List.of(Grant.of(Role.ADMIN)), "");
        trail.done(
                new RequestMetadata("-", "", "", REQUEST, null),
                "",
                "added principal " + admin.id() + " " + admin.grants());
        long expiresAt = ChronoUnit.MICROS.between(Instant.EPOCH, now.plus(TOKEN_LIFETIME));
        return principals
                .createToken(admin.id(), REQUEST + " on " + node.nodeId(), expiresAt, "")
                .text()
                .reveal();
    }
}

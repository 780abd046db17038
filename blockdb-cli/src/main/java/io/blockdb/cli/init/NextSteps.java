package io.blockdb.cli.init;

import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Builds the summary and the numbered instructions that {@code init} prints when it has finished. Their commands can be
 * pasted into a POSIX shell in any working directory.
 */
final class NextSteps {
    private final Plan plan;
    private final Path top;
    private final Path keep;
    private final List<String> lines = new ArrayList<>();
    private int step;

    private NextSteps(Plan plan, Path top) {
        this.plan = plan;
        this.top = top;
        this.keep = top.resolve(Layout.KEEP);
    }

    static List<String> of(Plan plan, Path top, Instant now) {
        NextSteps steps = new NextSteps(plan, top);
        steps.summary(now);
        ExistingDatabase existing = plan.existing();
        if (existing != null) {
            steps.takeOver(existing);
        }
        steps.commands();
        steps.filesToKeep();
        return steps.lines;
    }

    static LocalDate day(Instant time) {
        return LocalDate.ofInstant(time, ZoneOffset.UTC);
    }

    private void summary(Instant now) {
        lines.add("Prepared " + (plan.isCluster() ? plan.servers().size() + " members" : "a server") + " in " + top
                + ", with TLS, authentication and " + (plan.backupUrl() == null ? "no" : "an encrypted") + " backup.");
        if (plan.servers().get(0).isLocal()) {
            lines.add("Only this machine can connect, because you specified no other host.");
        }
        if (plan.given() == null) {
            lines.add("Clients must trust " + Layout.AUTHORITY + ". Renew " + Layout.CERTIFICATE + " before "
                    + day(now.plus(CertificateAuthority.SERVER_LIFETIME)) + ", with 'init --renew'.");
        }
    }

    private void takeOver(ExistingDatabase existing) {
        lines.add("The database stays in " + existing.directory() + ". Keep it: " + data() + " is only a link to it.");
        if (plan.isCluster()) {
            lines.add("Therefore, " + plan.servers().get(0).peer().id()
                    + " must run on this machine. Once it has started, only the cluster can write to the database.");
        }
        heading("Copy any settings that you still need from the old configuration to each " + Layout.SETTINGS
                + ", also in " + keep + ".");
        lines.add("   Otherwise, anchoring and the read audit log stop, and the old backup receives no more"
                + " writes or erasures.");
        if (!existing.hasSigningKey()) {
            lines.add(
                    "   The directory has no private key that can sign. Set signer or signing_key, or run 'key load'.");
        }
        heading("Stop the program that uses the database. Then create an admin token:");
        String auth = "blockdb-cli -d " + quote(existing.directory()) + " auth ";
        if (!existing.hasAdmin()) {
            item(auth + "add-principal " + existing.admin() + " --role admin");
        }
        // Test for a non-empty file, because a failed attempt leaves an empty one that must not block the retry.
        String token = quote(keep.resolve(Layout.ADMIN_TOKEN));
        item("test -s " + token + " || (umask 077; " + auth + "token create " + existing.admin() + " > " + token + ")");
    }

    private Path data() {
        return plan.folder(top, plan.servers().get(0)).resolve(Layout.DATA);
    }

    private void commands() {
        heading(
                plan.isCluster()
                        ? "Move each member's directory to its machine, and start all members:"
                        : "Start the server:");
        for (Plan.Server server : plan.servers()) {
            item("cd " + quote(plan.folder(top, server)) + " && blockdb-server --config " + Layout.SETTINGS);
        }
        String url = quote(plan.servers().get(0).url());
        heading("In another terminal, check production readiness:");
        item("export BLOCKDB_TOKEN_FILE=" + quote(keep.resolve(Layout.ADMIN_TOKEN)));
        if (plan.given() == null) {
            item("export BLOCKDB_TLS_CA=" + quote(keep.resolve(Layout.AUTHORITY)));
        }
        item("blockdb-cli doctor --url " + url);
        heading(
                plan.isCluster()
                        ? "Export the public keys for auditors and clients. Check that the list includes every member:"
                        : "Export the public key for auditors and clients:");
        item("blockdb-cli key list --url " + url + " > " + quote(keep.resolve(Layout.PUBLIC_KEYS)));
        if (plan.shards() > 1 && !plan.isCluster()) {
            heading("Save the shards' private keys, which are generated on first start:");
            item("blockdb-cli -d " + quote(data()) + " key save " + quote(keep.resolve(Layout.SIGNING_KEYS)));
        }
    }

    private void filesToKeep() {
        heading("Move " + keep + " to secure storage off this machine. A restore requires these files:");
        ExistingDatabase existing = plan.existing();
        String admin = existing == null ? FolderWriter.ADMIN : existing.admin();
        file(Layout.ADMIN_TOKEN, "the token of the admin '" + admin + "'");
        if (existing == null || existing.hasSigningKey()) {
            file(
                    Layout.SIGNING_KEYS,
                    "the private signing key of " + plan.servers().get(0).peer().id());
        }
        file(
                plan.servers().stream().map(server -> server.peer().id()).collect(Collectors.joining(", ")),
                "the configuration and secrets"
                        + (plan.backupUrl() == null ? "" : ", including the backup encryption key"));
        Plan.GivenCertificate given = plan.given();
        if (given == null) {
            file(Layout.AUTHORITY + ", " + Layout.AUTHORITY_KEY, "the certificate authority (CA), for renewals");
        } else {
            lines.add("   Also keep " + given.certificate() + " and " + given.key()
                    + ". Every server reads these paths.");
        }
        if (plan.isCluster()) {
            lines.add(
                    "   More signing keys are generated on first start. Run 'key save' on each member, and add them.");
        }
    }

    private void heading(String text) {
        lines.add("");
        step++;
        lines.add(step + ". " + text);
    }

    private void item(String text) {
        lines.add("     " + text);
    }

    private void file(String names, String purpose) {
        item("%-19s  %s".formatted(names, purpose));
    }

    private static String quote(Path path) {
        return quote(path.toString());
    }

    private static String quote(String word) {
        return word.matches("[\\w./:-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
    }
}

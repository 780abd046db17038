package io.blockdb.cli.init;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import io.blockdb.tls.PemFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code init}: generates the directory of a securely configured server, the directories of a cluster's members, or a
 * renewed certificate.
 */
@Command(
        name = "init",
        description = "Generate a secure production setup for a server or cluster.",
        footer = {
            "",
            "Creates the configuration file, a TLS certificate, and a ledger with its first admin, and then prints",
            "the next steps. The command does not prompt, overwrite files or contact other machines. See",
            "docs/operate/production.md.",
            "",
            "Examples:",
            "  blockdb-cli init books --host db.example.com --backup-url s3://books/db",
            "  blockdb-cli init books --peers node1:db1:8080,node2:db2:8080,node3:db3:8080",
            "  blockdb-cli init books --host db.example.com --database blockdb_data",
            "  blockdb-cli init renewed --renew keep/node1"
        })
public final class InitCommand extends BaseCommand {
    @Parameters(paramLabel = "DIR", description = "A new or empty directory.")
    private Path directory;

    @Mixin
    private PlanOptions options;

    @Option(
            names = "--renew",
            paramLabel = "FOLDER",
            description = "Generate only a new certificate and private key. FOLDER is the copy of the server's"
                    + " directory under keep/. The host names are unchanged unless you specify --host.")
    private @Nullable Path renew;

    @Override
    public Integer call() throws IOException {
        rejectIgnoredOptions();
        if (directory.toString().isEmpty()) {
            throw new UsageException("DIR is empty: specify a directory");
        }
        Path top = directory.toAbsolutePath().normalize();
        Instant now = session().clock().instant();
        try {
            for (String line : renew == null ? prepare(top, now) : renew(renew, top, now)) {
                out().line(Text.printable(line));
            }
        } catch (GeneralSecurityException e) {
            throw new IOException("Java cannot make or read the certificate: " + e.getMessage(), e);
        }
        return ExitCode.DONE;
    }

    /**
     * Rejects options that {@code init} would ignore. A user who passes a global option such as {@code --signer} or
     * {@code --tls-cert} must not be led to believe that the server will use it.
     */
    private void rejectIgnoredOptions() {
        List<OptionSpec> given =
                new ArrayList<>(spec().root().commandLine().getParseResult().matchedOptions());
        given.addAll(spec().commandLine().getParseResult().matchedOptions());
        for (OptionSpec option : given) {
            String name = option.longestName();
            if (List.of("--color", "--debug", "--renew", "--host").contains(name)) {
                continue;
            }
            if (name.equals("--data-dir")) {
                throw new UsageException("init does not take --data-dir. Name an existing database with --database");
            }
            if (spec().root().findOption(name) != null) {
                throw new UsageException("init does not take " + name + ". 'help init' lists its options. Put other"
                        + " settings into " + Layout.SETTINGS + " afterwards");
            }
            if (renew != null) {
                throw new UsageException("--renew writes only a certificate: leave out " + name);
            }
        }
    }

    private List<String> prepare(Path top, Instant now) throws IOException, GeneralSecurityException {
        Plan plan = options.plan(top, password(), now);
        try (StagedFolder folder = new StagedFolder(top)) {
            new FolderWriter(plan, folder.path()).writeAll(now);
            folder.complete();
        }
        return NextSteps.of(plan, top, now);
    }

    private List<String> renew(Path kept, Path top, Instant now) throws IOException, GeneralSecurityException {
        CertificateAuthority authority = authorityBeside(kept.toRealPath(), now);
        List<Host> hosts = options.hosts();
        if (hosts.isEmpty()) {
            Path former = kept.resolve(Layout.CERTIFICATE);
            for (String name : Host.namesIn(PemFile.read(former).certificates().get(0))) {
                hosts.add(Host.parse(former.toString(), name));
            }
        }
        CertifiedKey issued = authority.issue(hosts, now);
        try (StagedFolder folder = new StagedFolder(top)) {
            FolderWriter.writeCertificate(folder.path(), issued);
            folder.complete();
        }
        return List.of(
                "Wrote a certificate for " + String.join(", ", Host.namesIn(issued.certificate())) + ", valid until "
                        + NextSteps.day(issued.end()) + ".",
                "Copy both files from " + top + " into the server's directory, and into " + kept + ".",
                "The server needs no restart, and its clients need no change.");
    }

    private CertificateAuthority authorityBeside(Path kept, Instant now) throws IOException, GeneralSecurityException {
        Path certificate = kept.resolveSibling(Layout.AUTHORITY);
        Path key = kept.resolveSibling(Layout.AUTHORITY_KEY);
        if (!Files.exists(key)) {
            throw new UsageException(
                    "--renew: expected the copy of a server's directory under keep/, such as keep/node1, but " + key
                            + " is missing. If the certificate is your own, ask its issuer for a new one");
        }
        CertificateAuthority authority = new CertificateAuthority(CertifiedKey.read(certificate, key, password()));
        if (!authority.isOurs()) {
            throw new UsageException(
                    certificate + " was not created by init. Renew the certificate with the tools of that certificate"
                            + " authority (CA)");
        }
        if (authority.root().end().isBefore(now.plus(CertificateAuthority.SERVER_LIFETIME))) {
            throw new UsageException(certificate + " expires on "
                    + NextSteps.day(authority.root().end())
                    + ", before a new certificate would. docs/operate/production.md describes how to replace"
                    + " the CA");
        }
        return authority;
    }

    private @Nullable String password() {
        String password = session().streams().variable(CertifiedKey.PASSWORD_VARIABLE);
        return password.isEmpty() ? null : password;
    }
}

package io.blockdb.cli.tables;

import io.blockdb.base.TableName;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.trust.ProvedRead;
import io.blockdb.db.Operation;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.results.TableCreation;
import io.blockdb.service.TableDefinitions;
import io.blockdb.text.TableNames;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code table create}: creates a write-once or versioned table. */
@Command(
        name = "create",
        description = "Create a table.",
        footer = {
            "",
            "In a write-once table, each key keeps its first value permanently. In a versioned table, a put adds a",
            "revision, a delete hides the key, and records can expire; 'history' shows all revisions. The policy",
            "cannot be changed later. A table that is created implicitly by its first write is write-once.",
            "",
            "If the table already exists, its --erase-after and --require settings are left unchanged. Use 'table",
            "alter' to change them.",
            "",
            "Examples:",
            "  blockdb-cli table create invoices",
            "  blockdb-cli table create sessions --policy versioned",
            "  blockdb-cli table create people --policy versioned --erasable",
            "  blockdb-cli table create contracts --erasable --keep 10y --erase-after 11y"
        })
final class TableCreateCommand extends SentenceCommand {
    @Parameters(index = "0", paramLabel = "NAME", description = "The table's name, at most 255 bytes.")
    private String name;

    /** The values that shell completion offers for {@code --policy}. */
    static final class Policies extends ArrayList<String> {
        private static final long serialVersionUID = 1L;

        Policies() {
            for (TablePolicy policy : TablePolicy.values()) {
                add(policy.toString());
            }
        }
    }

    @Option(
            names = "--policy",
            paramLabel = "POLICY",
            completionCandidates = Policies.class,
            description = "write-once (default) or versioned.")
    private @Nullable String policy;

    @Option(names = "--erasable", description = "Store each value with a salt, so that it can be erased later.")
    private boolean erasable;

    @Option(names = "--proved", description = "Enable state proofs (completeness) for get, history and scan.")
    private boolean proved;

    @Option(
            names = "--require",
            paramLabel = "CONDITION",
            description = "Constraint: reject values that do not match this condition, in the syntax of 'find'.")
    private @Nullable String rule;

    @Mixin
    private RetentionOptions retention;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        TableName table = TableNames.parseWritable(name);
        TablePolicy chosen = policy(policy);
        if (!erasable
                && !Objects.requireNonNullElse(retention.eraseAfter(), Duration.ZERO)
                        .isZero()) {
            throw new UsageException("--erase-after needs --erasable");
        }
        List<Operation> definitions = TableDefinitions.create(
                new Operation.CreateTable(table, chosen, erasable),
                retention.keep(),
                retention.eraseAfter(),
                proved,
                rule);
        TableCreation creation = database().writing(db -> {
            TableCreation result = db.writable().createTable(definitions, "");
            if (proved && !result.differences().containsKey("proved")) {
                ProvedRead.prepare(session(), db, table);
            }
            return result;
        });
        TableChangePrinter.print(out(), format, sentence(creation), name, creation);
        if (policy == null && creation.created()) {
            out().flush();
            messages()
                    .note(
                            "table '" + Text.printable(name)
                                    + "' is write-once, which is permanent: its records can never be updated or deleted. For a table whose records change, create another with --policy versioned");
        }
        String warning = TableDefinitions.earlyErasure(definitions, creation);
        if (warning != null) {
            session().messages().warning(warning);
        }
        return ExitCode.DONE;
    }

    private String sentence(TableCreation creation) {
        String start = creation.created() ? "Successfully created table %s" : "Table %s already exists";
        StringBuilder text = new StringBuilder(start.formatted(name));
        if (!creation.created()) {
            creation.applied().forEach(property -> text.append(". Applied --").append(property));
        }
        creation.differences()
                .forEach((property, value) -> text.append(". Its --%s stays '%s'"
                        .formatted(property.replace('_', '-'), property.equals("proved") ? "off" : value)));
        if (!creation.differences().isEmpty()) {
            text.append(". Only 'table alter' changes a table");
            text.append(creation.differences().containsKey("keep") ? ", and --keep can only grow" : "");
        }
        return Text.printable(text.toString());
    }

    private TablePolicy policy(@Nullable String written) {
        try {
            return written == null ? TablePolicy.WRITE_ONCE : TablePolicy.parse(written);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    spec().commandLine(), "--policy: " + e.getMessage(), spec().findOption("--policy"), written);
        }
    }
}

package io.blockdb.cli.auth;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.cli.options.AttachedValueCheck;
import io.blockdb.cli.options.TableOption;
import io.blockdb.text.TableNames;
import io.blockdb.text.UsageException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options {@code --role} and {@code --table}, which specify roles on all tables or on one table. */
final class GrantOptions {
    /** The values that shell completion offers for {@code --role}. */
    static final class Roles extends ArrayList<String> {
        private static final long serialVersionUID = 1L;

        Roles() {
            for (Role role : Role.values()) {
                add(role.toString());
            }
        }
    }

    @Option(
            names = "--role",
            paramLabel = "ROLE",
            completionCandidates = Roles.class,
            description = "reader, writer, auditor or admin. Can be repeated.")
    private List<String> roles = new ArrayList<>();

    @Option(
            names = {"-t", "--table"},
            paramLabel = TableOption.LABEL,
            preprocessor = AttachedValueCheck.class,
            description = "Restrict the reader or writer role to this table; default: all tables.")
    private @Nullable String table;

    /** Returns one grant for each {@code --role}; empty if no role is given. */
    List<Grant> grants() {
        if (table != null && roles.isEmpty()) {
            throw new UsageException("--table needs --role, because it restricts a role to one table");
        }
        TableName name = table == null ? null : TableNames.parse(table);
        List<Grant> grants = new ArrayList<>();
        for (String role : roles) {
            try {
                grants.add(new Grant(Role.parse(role), name));
            } catch (IllegalArgumentException e) {
                throw new UsageException("--role: " + e.getMessage());
            }
        }
        return grants;
    }

    /** Returns one grant for each {@code --role}, and throws if no role is given. */
    List<Grant> needed() {
        if (roles.isEmpty()) {
            throw new UsageException("--role is missing: reader, writer, auditor or admin");
        }
        return grants();
    }
}

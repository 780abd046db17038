package io.blockdb.cli.check;

import io.blockdb.base.TableName;
import io.blockdb.cli.options.KeyRangeOptions;
import io.blockdb.proof.StateQuestion;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that specify the query which a state proof must answer. */
final class StateQuestionOptions {
    @Option(names = "--get", paramLabel = "KEY", description = "Check the latest entry of this key.")
    private @Nullable String get;

    @Option(names = "--history", paramLabel = "KEY", description = "Check the complete history of this key.")
    private @Nullable String history;

    @Mixin
    private KeyRangeOptions range;

    @Option(
            names = "--at",
            paramLabel = "HEIGHT",
            description = "Check the state as of this block height. With shards, specify one height per shard,"
                    + " separated by dots.")
    private @Nullable String at;

    @Option(
            names = "--at-least",
            paramLabel = "HEIGHT",
            description = "Reject a state that is older than this block height.")
    private @Nullable String atLeast;

    boolean namesKeys() {
        return get != null || history != null || range.given();
    }

    /** Returns the block heights of {@code --at}, or an empty list if the option is absent. */
    List<Long> at() {
        return heights("--at", at);
    }

    List<Long> atLeast() {
        return heights("--at-least", atLeast);
    }

    StateQuestion question(TableName name) {
        if ((get == null ? 0 : 1) + (history == null ? 0 : 1) + (range.given() ? 1 : 0) > 1) {
            throw new UsageException("ask one question: --get, --history, --prefix, or --from and --to");
        }
        if (get != null) {
            return StateQuestion.key(name, range.key("--get", get));
        }
        return history == null ? range.question(name) : StateQuestion.history(name, range.key("--history", history));
    }

    /** Formats a query for a key, a history or a prefix as the equivalent command-line options. */
    static String written(StateQuestion question) {
        String option = question.kind() == StateQuestion.Kind.KEY
                ? "--get"
                : question.isAboutOneKey() ? "--history" : "--prefix";
        return "--table '" + Text.printable(question.table().toString()) + "' " + option + " '"
                + CheckReceiptCommand.exactly(question.key()) + "'";
    }

    static List<Long> heights(String option, @Nullable String text) {
        if (text != null && !text.matches("[0-9]{1,15}(\\.[0-9]{1,15}){0,63}")) {
            throw new UsageException(option + ": '" + Text.printable(text) + "' is not the height of a block");
        }
        return text == null
                ? List.of()
                : Arrays.stream(text.split("\\.", -1)).map(Long::valueOf).toList();
    }
}

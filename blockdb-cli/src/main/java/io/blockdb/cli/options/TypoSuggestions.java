package io.blockdb.cli.options;

import io.blockdb.base.Spelling;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.StreamSupport;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Builds the error messages for invalid arguments, with suggestions for misspelt commands, options and values. */
public final class TypoSuggestions {
    /**
     * Maps command names of other databases to their equivalents here. By spelling alone, the suggestion for
     * {@code set} would be {@code get}.
     */
    private static final Map<String, String> SYNONYMS =
            Map.of("set", "put", "insert", "put", "del", "delete", "rm", "delete", "select", "find");

    /** Hints for command names from other databases that have no single equivalent here. */
    private static final Map<String, String> HINTS = Map.of(
            "ls", "'scan' lists records, and 'table list' lists tables",
            "member", "'cluster status' lists the members, and 'cluster add' and 'cluster remove' change them",
            "snapshot", "'backup' writes a snapshot backup, and --at reads a past state",
            "user", "'auth' manages users, which it calls principals",
            "drop", "tables are never dropped: 'delete --prefix' hides records, and 'erase' destroys values");

    private TypoSuggestions() {}

    /** Returns the error message for the first argument that picocli could not match, with a suggestion if possible. */
    public static String message(CommandLine command, List<String> unmatched) {
        String word = unmatched.get(0);
        List<String> known = new ArrayList<>();
        String kind;
        if (word.length() > 1 && word.startsWith("-")) {
            kind = "unknown option '" + word + "'";
            for (OptionSpec option : command.getCommandSpec().options()) {
                known.addAll(List.of(option.names()));
            }
            known.addAll(ConnectionSettings.names()); // These options are often left out of the command tree.
        } else if (command.getSubcommands().isEmpty()) {
            return "unexpected argument '" + word + "'";
        } else {
            kind = "unknown command '" + word + "'";
            known.addAll(command.getSubcommands().keySet());
        }
        String hint = command.getParent() == null ? HINTS.get(word.toLowerCase(Locale.ROOT)) : null;
        if (hint != null) {
            return kind + " (" + hint + ")";
        }
        if (word.matches("--(jsonl?|csv)") && known.contains("--output")) {
            return kind + " (did you mean '--output " + word.substring(2) + "'?)";
        }
        String synonym = SYNONYMS.get(word.toLowerCase(Locale.ROOT));
        String nearest = synonym != null && known.contains(synonym) ? synonym : Spelling.nearest(word, known);
        if (nearest != null) {
            return kind + " (did you mean '" + nearest + "'?)";
        }
        // A word such as --json is meant as an option, but -5 or -x may be a key or value.
        boolean mayBeData = word.startsWith("-") && !word.matches("--[a-z][a-z-]*(=.*)?");
        return kind + (mayBeData ? " (put -- before a key or value that begins with -)" : "");
    }

    /**
     * Rewrites a picocli error message in the style of BlockDB's own messages: it begins in lower case, has no final
     * full stop, and lists choices in lower case.
     */
    public static String reword(String message) {
        String text = message.strip()
                .replaceAll("\\.$", "")
                .replaceAll("' is not an? (int|long)$", "' is not a whole number");
        int choices = text.indexOf(" (case-insensitive)");
        if (choices > 0) {
            int begin = text.lastIndexOf('[', choices);
            text = text.substring(0, begin)
                    + text.substring(begin, choices).toLowerCase(Locale.ROOT)
                    + text.substring(choices + " (case-insensitive)".length());
        }
        return text.isEmpty() ? text : Character.toLowerCase(text.charAt(0)) + text.substring(1);
    }

    /** Adds a suggestion to the message for an invalid choice, if a valid one is similar. */
    public static String suggest(String message, ParameterException e) {
        // picocli rejects a command's name as an option value, so that an empty shell variable after -d cannot swallow
        // the command.
        Matcher command =
                Pattern.compile("'--data-dir' but found '([a-z][a-z-]*)'").matcher(message);
        if (command.find()) {
            return message + " (for a directory with the name of a command, write './" + command.group(1) + "')";
        }
        if (e.getArgSpec() == null || e.getValue() == null || e.getArgSpec().completionCandidates() == null) {
            return message;
        }
        String nearest = Spelling.nearest(
                e.getValue(),
                StreamSupport.stream(e.getArgSpec().completionCandidates().spliterator(), false)
                        .toList());
        return nearest == null ? message : message + " (did you mean '" + nearest + "'?)";
    }

    /**
     * Returns the index of the argument that caused a parse error. It is the number of arguments if one is missing, and
     * -1 if no single argument is the cause.
     */
    public static int index(ParameterException e, String... arguments) {
        String word = e instanceof UnmatchedArgumentException unmatched
                ? unmatched.getUnmatched().get(0)
                : e.getValue();
        if (e instanceof MissingParameterException) {
            return arguments.length;
        }
        for (int i = arguments.length - 1; word != null && i >= 0; i--) {
            if (arguments[i].equals(word) || (arguments[i].startsWith("--") && arguments[i].endsWith("=" + word))) {
                return i;
            }
        }
        return -1;
    }
}

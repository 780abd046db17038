package io.blockdb.system.manual;

import io.blockdb.cli.CommandTree;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.client.Admin;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Row;
import io.blockdb.db.BlockDb;
import io.blockdb.db.JsonObjects;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import io.blockdb.db.Transactions;
import io.blockdb.db.WriteBatch;
import io.blockdb.service.BreakWarnings;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * The calls of one way to use BlockDB, as its code has them.
 *
 * @param calls how the manual writes each call, by the {@link #key} of {@code NAME} or {@code NAME(OPTION)}
 * @param needRows the keys that the table of operations must have
 */
record Face(String name, Map<String, String> calls, Set<String> needRows) {
    private static final String SERVER = "blockdb-server/src/main/";
    private static final String PYTHON = "clients/python/src/blockdb/";
    private static final String JAVASCRIPT = "clients/js/src/";

    /** Variants of other calls, and calls that concern the client itself. */
    private static final Pattern NO_OPERATION = Pattern.compile(
            ".*async|admin|builder|call|client|close|constructor|rememberedcheckpoint|request(text)?|resolvetransaction|trusteddatabase|verifierkeys");

    Face(String name) {
        this(name, new HashMap<>(), new TreeSet<>());
    }

    static String key(String call) {
        return call.replaceAll("[ _-]", "").toLowerCase(Locale.ROOT);
    }

    Face add(String call, String shown, boolean needsRow) {
        calls.putIfAbsent(key(call), shown);
        if (needsRow && !NO_OPERATION.matcher(key(call)).matches()) {
            needRows.add(key(call));
        }
        return this;
    }

    private void addOption(String call, String option) {
        add(
                call + "(" + option + ")",
                calls.get(key(call)) + (option.startsWith("-") ? " " + option : " (" + option + ")"),
                false);
    }

    static List<Face> languages() throws IOException {
        return List.of(
                java(
                        "library",
                        BlockDb.class,
                        Snapshot.class,
                        WriteBatch.class,
                        Transactions.class,
                        BreakWarnings.class,
                        Revision.class,
                        JsonObjects.class),
                java("Java", BlockDbClient.class, Admin.class, Row.class, JsonObjects.class),
                python(),
                javaScript());
    }

    static List<Face> protocols() throws IOException {
        Face commands = new Face("command line");
        commands.addCommands(CommandTree.whole(CliHarness.emptySession()));
        return List.of(commands, http(), grpc(), redis());
    }

    private static Face java(String name, Class<?>... types) {
        Face face = new Face(name);
        for (Class<?> type : types) {
            for (Method method : type.getDeclaredMethods()) {
                if (Modifier.isPublic(method.getModifiers())) {
                    String qualified = type.getSimpleName() + "." + method.getName();
                    face.add(
                            method.getName(),
                            type == types[0] ? method.getName() : qualified,
                            type == BlockDbClient.class);
                    face.add(qualified, qualified, false);
                    for (Class<?> parameter : method.getParameterTypes()) {
                        face.addOption(method.getName(), parameter.getSimpleName());
                    }
                }
            }
        }
        return face;
    }

    private static Face python() throws IOException {
        Face face = new Face("Python");
        String client = source(PYTHON + "_client.py") + source(PYTHON + "_administration.py");
        for (MatchResult method : matches("(?s)\n    def ([a-z]\\w*|__init__)\\((.*?)\\) ->", client)) {
            String name = method.group(1).replace("__init__", "Client");
            face.add(name, name, true);
            matches("(\\w+):", method.group(2)).forEach(option -> face.addOption(name, option.group(1)));
        }
        String results = source(PYTHON + "_model.py") + source(PYTHON + "_listing.py");
        for (MatchResult type : matches("\nclass (Entry|Listing)\\b((?s:.*?))\n\n\n", results)) {
            matches("def (\\w+)", type.group(2))
                    .forEach(method -> face.add(method.group(1), type.group(1) + "." + method.group(1), false));
        }
        return face;
    }

    private static Face javaScript() throws IOException {
        Face face = new Face("JavaScript");
        String methods = "\n  (?:async )?(\\w+)\\((.*)\\)[ :]";
        String options = source(JAVASCRIPT + "options.js");
        for (MatchResult method : matches(methods, source(JAVASCRIPT + "client.js"))) {
            String name = method.group(1);
            face.add(name, name, true);
            matches("\\w+", method.group(2)).forEach(parameter -> face.addOption(name, parameter.group()));
            optionsOf(name, "(?:const %1$s =|  %1$s:)", options).forEach(option -> face.addOption(name, option));
        }
        matches(methods, source(JAVASCRIPT + "entry.js"))
                .forEach(method -> face.add(method.group(1), "Entry." + method.group(1), false));
        String listing = matches("(?s)interface Listing.*?\n}", source(JAVASCRIPT + "types.ts"))
                .get(0)
                .group();
        matches(methods, listing).forEach(method -> face.add(method.group(1), "Listing." + method.group(1), false));
        return face;
    }

    /** The names in an object of options.js, and in the constants that it spreads. */
    private static List<String> optionsOf(String object, String declaration, String source) {
        List<String> names = new ArrayList<>();
        for (MatchResult found : matches("(?s)\n" + declaration.formatted(object) + " \\{(.*?)}[,;]\n", source)) {
            matches("(\\w+):", found.group(1)).forEach(name -> names.add(name.group(1)));
            matches("\\.{3}(\\w+)", found.group(1))
                    .forEach(spread -> names.addAll(optionsOf(spread.group(1), "const %s =", source)));
        }
        return names;
    }

    private void addCommands(CommandLine parent) {
        for (CommandLine each : parent.getSubcommands().values()) {
            String command = each.getCommandSpec().qualifiedName().replace("blockdb-cli ", "");
            add(command, command, false);
            each.getCommandSpec().options().forEach(option -> addOption(command, option.longestName()));
            addCommands(each);
        }
    }

    private static Face http() throws IOException {
        Face face = new Face("HTTP");
        Map<?, ?> api = JsonObjects.parse(
                Files.readAllBytes(Path.of("..", SERVER, "resources/io/blockdb/server/http/openapi.json")));
        at(api, api, "paths")
                .forEach((path, methods) -> at(api, methods).forEach((method, described) -> {
                    Map<?, ?> route = at(api, described);
                    String id = String.valueOf(route.get("operationId"));
                    String shown = method.toString().toUpperCase(Locale.ROOT) + " "
                            + path.toString().replace("/api/v1/", "");
                    face.add(id, shown, String.valueOf(route.get("tags")).matches("\\[(Keys|Tables)]"));
                    if (route.get("parameters") instanceof List<?> parameters) {
                        parameters.forEach(each ->
                                face.addOption(id, String.valueOf(at(api, each).get("name"))));
                    }
                    at(api, route, "requestBody", "content", "application/json", "schema", "properties")
                            .keySet()
                            .forEach(field -> face.addOption(id, field.toString()));
                }));
        return face;
    }

    /** The object at a path of the API's description, through its references. It is empty if there is none. */
    private static Map<?, ?> at(Map<?, ?> api, @Nullable Object start, String... path) {
        Map<?, ?> found = start instanceof Map<?, ?> object ? object : Map.of();
        if (found.get("$ref") instanceof String reference) {
            found = at(api, api, reference.substring(2).split("/", -1));
        }
        for (String name : path) {
            found = at(api, found.get(name));
        }
        return found;
    }

    private static Face grpc() throws IOException {
        Face face = new Face("gRPC");
        String proto = source(SERVER + "proto/blockdb/v1/blockdb.proto");
        for (MatchResult method : matches("rpc (\\w+)\\((?:stream )?(\\w+)", proto)) {
            face.add(method.group(1), method.group(1), true);
            String request = matches("(?s)message " + method.group(2) + " \\{(}|.*?\n})", proto)
                    .get(0)
                    .group();
            matches("(\\w+) = \\d", request).forEach(field -> face.addOption(method.group(1), field.group(1)));
        }
        return face;
    }

    private static Face redis() throws IOException {
        Face face = new Face("Redis");
        try (var files =
                Files.newDirectoryStream(Path.of("..", SERVER, "java/io/blockdb/server/redis"), "*Commands.java")) {
            for (Path file : files) {
                matches("\\(\\s*\"([a-z.]+)\",\\s+-?\\d", Files.readString(file))
                        .forEach(command ->
                                face.add(command.group(1), command.group(1).toUpperCase(Locale.ROOT), false));
            }
        }
        face.calls.remove("watch"); // It guards a transaction, and follows nothing.
        return face;
    }

    private static String source(String file) throws IOException {
        return Files.readString(Path.of("..", file));
    }

    private static List<MatchResult> matches(String regex, String text) {
        return Pattern.compile(regex).matcher(text).results().toList();
    }
}

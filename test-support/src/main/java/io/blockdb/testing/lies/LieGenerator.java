package io.blockdb.testing.lies;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.testing.lies.Lie.Kind;
import io.blockdb.testing.lies.RoundTrip.Reply;
import io.blockdb.testing.lies.RoundTrip.Request;
import java.io.IOException;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Makes all lies about one call from its honest exchanges, always in the same order. */
public final class LieGenerator {
    /** The key that a liar adds to the writes of a client. It sorts before all others. */
    public static final String FOREIGN_KEY = "a-stranger";

    private static final Map<Integer, String> PROBLEMS = new TreeMap<>(Map.of(
            400, "InvalidRequest",
            401, "Unauthorized",
            403, "Forbidden",
            404, "NotFound",
            405, "MethodNotAllowed",
            409, "Conflict",
            410, "Erased",
            500, "InternalError",
            503, "NotReady"));
    private static final List<Integer> PAGES = List.of(200, 204, 302, 400, 403, 404, 408, 429, 500, 502, 503, 504, 520);
    private static final Pattern PARAMETER = Pattern.compile("(?<=[?&])(\\w+)=([^&]*)&?");

    /** The signatures of a note, in plain text or in JSON. */
    private static final Pattern SIGNATURES =
            Pattern.compile("(?:" + new String("—".getBytes(UTF_8), ISO_8859_1) + " \\S+ [\\w+/=]+(?:\n|\\\\n))+");

    /**
     * What a liar has besides the true answers.
     *
     * @param histories servers with another history, by their names
     * @param words for words of a question, such as a key, those of other questions
     * @param parameters parameters of other questions, such as {@code at=3}
     */
    public record Means(Map<String, Responder> histories, Map<String, List<String>> words, List<String> parameters) {}

    /** One exchange of the call. {@code before} counts the earlier ones with the same route. */
    private record Step(Request request, Reply reply, String route, int before) {
        String name() {
            return route + (before == 0 ? "" : " (from request " + (before + 1) + " on)");
        }
    }

    private final Responder honest;
    private final Means means;
    private final List<Step> steps = new ArrayList<>();
    private final Map<String, Lie> lies = new LinkedHashMap<>();

    private LieGenerator(List<RoundTrip> recorded, Responder honest, Means means) {
        this.honest = honest;
        this.means = means;
        Map<String, Integer> counts = new HashMap<>();
        for (RoundTrip each : recorded) {
            String route = each.request().route();
            int before = counts.merge(route, 1, Integer::sum) - 1;
            steps.add(new Step(each.request(), each.reply(), route, before));
        }
        // A client may send several requests at once.
        steps.sort(Comparator.comparing(Step::route));
    }

    /** The lies about a recorded call. To make them, it sends only GET requests. */
    public static List<Lie> of(List<RoundTrip> recorded, Responder honest, Means means) throws IOException {
        LieGenerator generator = new LieGenerator(recorded, honest, means);
        for (Step step : generator.steps) {
            List<String> others = new ArrayList<>();
            generator.otherQuestions(step, others);
            generator.otherHistories(step, others);
            generator.steps.forEach(each -> others.add(each.reply().body()));
            generator.edits(step, others);
            generator.statuses(step);
            generator.replays(step);
        }
        FalseHistories.of(recorded, honest).forEach(lie -> generator.lies.put(lie.name(), lie));
        return List.copyOf(generator.lies.values());
    }

    /**
     * The lies about a call that writes and then reads, from an earlier run of it. The write reaches the server, and all or
     * some of the reads get the answers from before it.
     */
    public static List<Lie> fromThePast(List<RoundTrip> earlier, Responder honest) {
        LieGenerator generator = new LieGenerator(earlier, honest, new Means(Map.of(), Map.of(), List.of()));
        Responder past = request -> request.isGet() ? generator.replay(request) : honest.answer(request);
        generator.add(Kind.PAST, "all reads are from the past", past);
        for (Step step : generator.steps) {
            if (step.request().isGet()) {
                generator.add(Kind.PAST, step, "is from the past", past);
                generator.add(Kind.PAST, step, "all else is from the past", Integer.MAX_VALUE, honest, past);
            }
        }
        return List.copyOf(generator.lies.values());
    }

    /** All edits of lines of JSON, such as those of an evidence file. A liar with the key seals the result again. */
    public static List<BodyEdit> ofLines(String text) {
        List<String> lines = text.lines().toList();
        List<BodyEdit> edits = new ArrayList<>();
        for (String line : lines) {
            String name = "line " + (lines.indexOf(line) + 1) + " ";
            edits.add(new BodyEdit(Kind.ROW, name + "dropped", all -> all.replace(line + "\n", "")));
            edits.add(new BodyEdit(Kind.ROW, name + "doubled", all -> all.replace(line, line + "\n" + line)));
            for (BodyEdit edit : BodyEdit.of(line, lines)) {
                edits.add(new BodyEdit(
                        edit.kind(),
                        name + edit.name(),
                        all -> all.replace(line, edit.change().apply(line))));
            }
        }
        return edits;
    }

    private void edits(Step step, List<String> others) {
        for (BodyEdit edit : BodyEdit.of(step.reply().body(), others)) {
            add(edit.kind(), step, edit.name(), request -> changed(honest.answer(request), edit.change()));
        }
        if (!step.request().body().isEmpty()) {
            for (BodyEdit edit : BodyEdit.of(step.request().body(), List.of())) {
                add(
                        Kind.QUESTION,
                        step,
                        "sent with " + edit.name(),
                        request -> honest.answer(request.withBody(edit.change().apply(request.body()))));
            }
        }
    }

    private static Reply changed(Reply reply, UnaryOperator<String> change) {
        return reply.withBody(change.apply(reply.body()));
    }

    private void statuses(Step step) {
        PROBLEMS.forEach((status, name) -> status(step, "error " + status, reply -> Reply.problem(status, name)));
        PAGES.forEach(status -> status(step, "foreign page " + status, reply -> Reply.page(status)));
        status(step, "no answer", reply -> Reply.LOST);
        status(step, "half an answer", reply -> changed(reply, body -> body.substring(0, body.length() / 2)));
        for (String body : List.of("", "{}", "[]", "null", "\u00ff")) {
            status(step, "the answer '" + body + "'", reply -> new Reply(200, reply.headers(), body));
        }
    }

    /** A lie that makes a client retry is sent only once. Otherwise the client would only wait for its deadline. */
    private void status(Step step, String name, UnaryOperator<Reply> change) {
        int status = change.apply(step.reply()).status();
        boolean once = status == 0 || status == 408 || status >= 429;
        add(
                Kind.STATUS,
                step,
                name,
                once ? 1 : Integer.MAX_VALUE,
                request -> change.apply(honest.answer(request)),
                honest);
    }

    private void replays(Step step) {
        add(Kind.REPLAY, "all answers replayed", this::replay);
        add(Kind.REPLAY, step, "replayed", request -> step.reply());
        for (Step other : steps) {
            if (!other.equals(step) && resource(other).equals(resource(step))) {
                add(Kind.REPLAY, step, "gets the answer to " + other.name(), request -> other.reply());
            }
        }
    }

    private static String resource(Step step) {
        return step.request().target().split("[/?]", -1)[3];
    }

    /** The recorded answer to the same request, or else to the same route. */
    private Reply replay(Request request) throws IOException {
        List<Step> alike = steps.stream()
                .filter(step -> step.route().equals(request.route()))
                .sorted(Comparator.comparing(step -> !step.request().target().equals(request.target())))
                .toList();
        return alike.isEmpty() ? honest.answer(request) : alike.get(0).reply();
    }

    // ---- Other questions

    private void otherQuestions(Step step, List<String> others) throws IOException {
        for (Map.Entry<String, List<String>> word : new TreeMap<>(means.words()).entrySet()) {
            for (String other : word.getValue()) {
                otherWord(step, word.getKey(), other, others);
            }
        }
        for (String parameter : means.parameters()) {
            String name = parameter.substring(0, parameter.indexOf('='));
            question(step, "with " + parameter, request -> with(request, name, old -> parameter), others);
        }
        for (Matcher found = PARAMETER.matcher(step.request().target()); found.find(); ) {
            String name = found.group(1);
            question(step, "without " + name, request -> with(request, name, old -> ""), others);
            for (int by : new int[] {-1, 1}) {
                UnaryOperator<String> moved = old ->
                        old.isEmpty() ? "" : name + "=" + (old.matches("\\d{1,18}") ? Long.parseLong(old) + by : old);
                if (found.group(2).matches("\\d{1,18}")) {
                    question(step, "with " + name + " changed by " + by, request -> with(request, name, moved), others);
                }
            }
        }
    }

    private void otherWord(Step step, String word, String other, List<String> others) throws IOException {
        String name = other + " instead of " + word;
        UnaryOperator<String> there = swap(word, other);
        UnaryOperator<Request> change =
                request -> request.withTarget(there.apply(request.target())).withBody(there.apply(request.body()));
        if (question(step, name, change, others)) {
            add(
                    Kind.QUESTION,
                    "all requests ask " + name + ", and the answers hide it",
                    request -> changed(honest.answer(change.apply(request)), swap(other, word)));
        }
    }

    /** Adds the lies of another question, unless the server has no other answer to it. */
    private boolean question(Step step, String name, UnaryOperator<Request> change, List<String> others)
            throws IOException {
        Request changed = change.apply(step.request());
        if (changed.equals(step.request())) {
            return false;
        }
        if (changed.isGet()) {
            Reply reply = honest.answer(changed);
            if (reply.status() == 400 || reply.body().equals(step.reply().body())) {
                return false;
            }
            others.add(reply.body());
            if (!withoutReceipts(reply.body()).equals(reply.body())) {
                add(
                        Kind.OMISSION,
                        step,
                        "asks " + name + ", and withholds the receipts",
                        request -> changed(honest.answer(change.apply(request)), LieGenerator::withoutReceipts));
            }
        }
        add(Kind.QUESTION, step, "asks " + name, request -> honest.answer(change.apply(request)));
        add(Kind.QUESTION, "all requests ask " + name, request -> {
            Reply reply = honest.answer(change.apply(request));
            return reply.status() == 400 ? honest.answer(request) : reply;
        });
        return true;
    }

    /** Leaves out each object inside an answer that ties a block to a checkpoint. */
    private static String withoutReceipts(String body) {
        JsonText receipt = JsonText.of(body)
                .all()
                .filter(value -> !value.path().isEmpty()
                        && value.children().stream()
                                .anyMatch(each -> each.name().equals("block_path")))
                .findFirst()
                .orElse(null);
        return receipt == null
                ? body
                : withoutReceipts(
                        receipt.replacedBy("null").replace("[null,", "[").replace("[null]", "[]"));
    }

    /** @param parameter gets the old value, or an empty text, and returns name and value, or an empty text */
    private static Request with(Request request, String name, UnaryOperator<String> parameter) {
        List<String> all = new ArrayList<>();
        String old = "";
        for (Matcher found = PARAMETER.matcher(request.target()); found.find(); ) {
            if (found.group(1).equals(name)) {
                old = found.group(2);
            } else {
                all.add(found.group(1) + "=" + found.group(2));
            }
        }
        all.add(parameter.apply(old));
        all.remove("");
        return request.withTarget(
                request.target().split("\\?", -1)[0] + (all.isEmpty() ? "" : "?" + String.join("&", all)));
    }

    /** Replaces a whole word in each form that the protocol has for it. */
    private static UnaryOperator<String> swap(String word, String other) {
        UnaryOperator<String> base64 = text -> Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
        UnaryOperator<String> escaped = text -> URLEncoder.encode(text, UTF_8);
        List<UnaryOperator<String>> forms =
                List.of(text -> text, escaped, base64, text -> escaped.apply(base64.apply(text)));
        return text -> {
            for (UnaryOperator<String> form : forms) {
                text = text.replaceAll(
                        "(?<=[\"/=])" + Pattern.quote(form.apply(word)) + "(?=[\"?&]|$)",
                        Matcher.quoteReplacement(form.apply(other)));
            }
            return text;
        };
    }

    // ---- Other histories

    private void otherHistories(Step step, List<String> others) throws IOException {
        for (Map.Entry<String, Responder> history : new TreeMap<>(means.histories()).entrySet()) {
            String name = history.getKey();
            Responder other = history.getValue();
            if (step.request().isGet()) {
                others.add(other.answer(step.request()).body());
            }
            add(Kind.IMPOSTOR, name + " answers", other);
            add(Kind.MIXED, step, name + " answers", other);
            add(Kind.MIXED, step, name + " answers all else", Integer.MAX_VALUE, honest, other);
            signatures(step, name, other);
            JsonText.of(step.reply().body())
                    .all()
                    .filter(JsonText::isObject)
                    .forEach(object -> splices(object, name, other));
        }
    }

    private void signatures(Step step, String name, Responder other) {
        Matcher signed = SIGNATURES.matcher(step.reply().body());
        if (signed.find()) {
            String lines = signed.group().replace("\\n", "\n");
            add(
                    Kind.SPLICED,
                    name + " answers with true signatures",
                    request -> signedWith(lines, other.answer(request)));
            add(Kind.SPLICED, name + " answers without signatures", request -> signedWith("", other.answer(request)));
        }
    }

    private static Reply signedWith(String lines, Reply reply) {
        String written = reply.body().startsWith("{") ? lines.replace("\n", "\\n") : lines;
        return changed(reply, body -> SIGNATURES.matcher(body).replaceAll(Matcher.quoteReplacement(written)));
    }

    /**
     * Evidence is a chain from a value to a signature, and its fields come in about that order. So if the fields on one
     * side of a cut are true and the others come from another history, exactly one link is broken.
     */
    private void splices(JsonText object, String name, Responder other) {
        List<String> members = object.children().stream().map(JsonText::name).toList();
        if (!SIGNATURES.matcher(object.document()).find()) {
            return;
        }
        for (int cut = 1; cut < members.size(); cut++) {
            String what = name + " answers, but " + object.shape() + "/ is true ";
            List<String> head = members.subList(0, cut);
            List<String> tail = members.subList(cut, members.size());
            add(Kind.SPLICED, what + "up to " + members.get(cut - 1), spliced(other, object.shape(), head));
            add(Kind.SPLICED, what + "from " + members.get(cut) + " on", spliced(other, object.shape(), tail));
        }
    }

    /** The other history gets the writes, and gives all values. What has neither values nor these members is true. */
    private Responder spliced(Responder other, String shape, List<String> members) {
        Predicate<JsonText> kept =
                value -> members.contains(value.name()) && value.shape().equals(shape + "/" + value.name());
        return request -> {
            Reply truth = request.isGet() ? honest.answer(request) : replay(request);
            boolean signed = SIGNATURES.matcher(truth.body()).find();
            List<JsonText> parts =
                    signed ? JsonText.of(truth.body()).all().filter(kept).toList() : List.of();
            if (parts.isEmpty() && request.isGet() && (signed || !truth.body().contains("\"value\""))) {
                return truth;
            }
            return changed(other.answer(request), body -> {
                for (JsonText part : parts) {
                    JsonText place = JsonText.of(body).at(part.path());
                    body = place == null ? body : place.replacedBy(part.text());
                }
                return body;
            });
        };
    }

    // ---- Which requests get the lie

    private void add(Kind kind, String name, Responder lie) {
        lies.putIfAbsent(name, new Lie(kind, name, () -> lie));
    }

    private void add(Kind kind, Step step, String name, Responder lie) {
        add(kind, step, name, Integer.MAX_VALUE, lie, honest);
    }

    /** From a step on, {@code lie} answers the requests of its route, at most {@code times}. {@code rest} gets all others. */
    private void add(Kind kind, Step step, String name, int times, Responder lie, Responder rest) {
        String whole = step.name() + ": " + name;
        lies.putIfAbsent(whole, new Lie(kind, whole, () -> {
            AtomicInteger told = new AtomicInteger(-step.before());
            return request -> {
                int count = request.route().equals(step.route()) ? told.getAndIncrement() : -1;
                return (count >= 0 && count < times ? lie : rest).answer(request);
            };
        }));
    }
}

package io.blockdb.testing.lies;

import java.util.Map;
import java.util.regex.Pattern;

/**
 * One request and its answer. A body has one character for each byte, so that a lie changes nothing by accident. The
 * names of headers are in lower case.
 *
 * @param request what the client has sent
 * @param reply what it got
 */
public record RoundTrip(Request request, Reply reply) {
    /** An HTTP request. Its target is the path with the query. */
    public record Request(String method, String target, Map<String, String> headers, String body) {
        private static final Pattern VARYING =
                Pattern.compile("(?<=/tx/)[^/?]+|(?<=cursor=|nonce=)[^&]+|(?<==)[\\d.]+(?=&|$)");

        /** What stays the same when a call is repeated: all but the ids, numbers and cursors that come from answers. */
        public String route() {
            return method + " " + VARYING.matcher(target).replaceAll("*");
        }

        boolean isGet() {
            return method.equals("GET");
        }

        /** The same request for another path and query. */
        public Request withTarget(String other) {
            return new Request(method, other, headers, body);
        }

        Request withBody(String other) {
            return new Request(method, target, headers, other);
        }
    }

    /** An HTTP answer. */
    public record Reply(int status, Map<String, String> headers, String body) {
        /** The connection breaks instead of an answer. */
        public static final Reply LOST = new Reply(0, Map.of(), "");

        private static final String PROBLEM = "application/problem+json";

        /** An error in the form of BlockDB's own. */
        static Reply problem(int status, String name) {
            String body = """
                    {"type":"urn:blockdb:problem:NAME","title":"NAME","status":STATUS,"detail":"no",\
                    "success":false,"error":"NAME","message":"no"}""";
            return new Reply(
                    status,
                    Map.of("content-type", PROBLEM, "x-blockdb-node", "node1", "x-request-id", "1"),
                    body.replace("NAME", name).replace("STATUS", Integer.toString(status)));
        }

        /** The page of another program, such as a load balancer. */
        static Reply page(int status) {
            return new Reply(status, Map.of("content-type", "text/html"), status == 204 ? "" : "<h1>Sorry</h1>");
        }

        /** Whether this is an error in the form of BlockDB's own. */
        public boolean isProblem() {
            return status >= 400 && headers.getOrDefault("content-type", "").startsWith(PROBLEM);
        }

        Reply withBody(String other) {
            return new Reply(status, headers, other);
        }
    }
}

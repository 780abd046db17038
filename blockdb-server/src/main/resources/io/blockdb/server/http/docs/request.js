// Converts a filled-in form of the HTTP API page to a request, and to an equivalent curl command. Does not access the
// DOM.

/** Escapes text for use as one segment of a path. Slashes are escaped too, so that a key stays in one segment. */
export function segment(text) {
  return encodeURIComponent(text).replace(/[!'()*]/g, (c) => "%" + c.charCodeAt(0).toString(16).toUpperCase());
}

/**
 * Whether a browser would resolve this path segment instead of sending it (URL Standard, "double-dot URL path segment").
 * Such a key must be sent in base64.
 */
export function isResolvedAway(text) {
  return text === "." || text === "..";
}

/**
 * Builds the request for an operation.
 *
 * @param base URL of the server, ending with a slash
 * @param operation { method, path }
 * @param filled [{ name, in, value }] for the parameters that were filled in
 * @param body text of the body, or null
 * @param accept the requested media type, or null
 * @param token the bearer token, or empty
 * @returns { method, url, headers, body }
 */
export function requestOf(base, operation, filled, body, accept, token) {
  let path = operation.path.slice(1);
  const query = [];
  const headers = {};
  for (const { name, in: place, value } of filled) {
    if (place === "path") {
      path = path.replace("{" + name + "}", () => segment(value));
    } else if (place === "query") {
      query.push(encodeURIComponent(name) + "=" + encodeURIComponent(value));
    } else {
      headers[name] = value;
    }
  }
  if (accept !== null) {
    headers.Accept = accept;
  }
  if (body !== null) {
    headers["Content-Type"] = "application/json";
  }
  if (token !== "") {
    headers.Authorization = "Bearer " + token;
  }
  const url = base + path + (query.length === 0 ? "" : "?" + query.join("&"));
  return { method: operation.method.toUpperCase(), url, headers, body };
}

/** Quotes text as one word of a shell command (POSIX, 2.2.2). */
export function quoted(text) {
  return /^[A-Za-z0-9_/:=.,@%+-]+$/.test(text) ? text : "'" + text.replaceAll("'", "'\\''") + "'";
}

/**
 * Returns the curl command for a request. The command refers to the token as $BLOCKDB_TOKEN, so that it can be shared
 * safely.
 */
export function curlOf(request) {
  const sends = request.body !== null;
  const method = request.method === "GET" || (request.method === "POST" && sends) ? "" : "-X " + request.method + " ";
  const words = ["curl " + method + quoted(request.url)];
  for (const [name, value] of Object.entries(request.headers)) {
    if (name === "Authorization") {
      words.push('-H "Authorization: Bearer $BLOCKDB_TOKEN"');
    } else if (!(name === "Accept" && value === "application/json")) {
      words.push("-H " + quoted(name + ": " + value));
    }
  }
  if (sends) {
    words.push("--data-raw " + quoted(request.body));
  }
  return words.join(" \\\n  ");
}
